//! Erases the types of handlers, which keeps the crate's compile time down.
//!
//! Proving that a handler's future is `Send` is expensive, and the compiler repeats the proof for
//! every use of a trait implementation with that bound, such as axum's [`Handler`]. Here the bound
//! is only on [`BoxedHandler::new`], so each handler is checked once.

use std::sync::Arc;

use axum::extract::{FromRequest, Request};
use axum::handler::Handler;
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;

/// A handler without its type.
#[derive(Clone)]
pub(crate) struct BoxedHandler<S>(Arc<dyn Fn(Request, S) -> BoxedFuture + Send + Sync>);

/// Not pinned yet, because coercing a `Pin` would repeat the proof.
type BoxedFuture = Box<dyn Future<Output = Response> + Send>;

impl<S: Send + Sync + 'static> BoxedHandler<S> {
    /// Wraps an async function whose arguments are axum extractors.
    pub(crate) fn new<F, Arguments, Marker>(function: F) -> Self
    where
        F: Function<Arguments> + Copy + Send + Sync + 'static,
        F::Output: Future<Output: IntoResponse> + Send,
        Arguments: FromRequest<S, Marker> + Send + 'static,
        Marker: 'static,
    {
        Self(Arc::new(move |request, state| {
            Box::new(async move {
                let arguments = match Arguments::from_request(request, &state).await {
                    Ok(arguments) => arguments,
                    Err(rejection) => return rejection.into_response(),
                };
                function.apply(arguments).await.into_response()
            })
        }))
    }
}

impl<S: Clone + 'static> Handler<(), S> for BoxedHandler<S> {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, state: S) -> Self::Future {
        Box::into_pin(self.0(request, state))
    }
}

/// A function that can be called with a tuple of its arguments.
pub(crate) trait Function<Arguments> {
    type Output;

    fn apply(self, arguments: Arguments) -> Self::Output;
}

macro_rules! impl_function {
    ($($argument:ident: $Type:ident),*) => {
        impl<T: FnOnce($($Type),*) -> R, R, $($Type),*> Function<($($Type,)*)> for T {
            type Output = R;

            fn apply(self, ($($argument,)*): ($($Type,)*)) -> R {
                self($($argument),*)
            }
        }
    };
}

impl_function!();
impl_function!(a1: A1);
impl_function!(a1: A1, a2: A2);
impl_function!(a1: A1, a2: A2, a3: A3);
impl_function!(a1: A1, a2: A2, a3: A3, a4: A4);
impl_function!(a1: A1, a2: A2, a3: A3, a4: A4, a5: A5);
impl_function!(a1: A1, a2: A2, a3: A3, a4: A4, a5: A5, a6: A6);
impl_function!(a1: A1, a2: A2, a3: A3, a4: A4, a5: A5, a6: A6, a7: A7);
impl_function!(a1: A1, a2: A2, a3: A3, a4: A4, a5: A5, a6: A6, a7: A7, a8: A8);
