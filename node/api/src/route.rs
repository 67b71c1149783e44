//! Defines a route: a handler together with its permission and its idempotency.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::handler::Handler;
use axum::http::Method;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter, on};
use catalog::access::users::Permission;
use futures::future::BoxFuture;
use utoipa::openapi::path::{HttpMethod, Operation};
use utoipa::openapi::{RefOr, Schema};

use super::error::{Error, extractor_errors};
use super::state::Api;
use crate::access::permissions::Object;
use crate::server::{idempotency_header, whole_body};

/// Why a retried import skips an entry that differs from the catalogue, as a clause.
pub(crate) const ALREADY_IMPORTED: &str =
    "this import was already applied, and a retry changes nothing";

/// Maximum request body size in bytes, unless the route sets another limit. It has room for the
/// largest group, drawing or set of fields, even in indented JSON with escaped text.
const BODY_MAX_BYTES: usize = 512 << 10;
/// The same for routes that any client can call.
pub(super) const PUBLIC_BODY_MAX_BYTES: usize = 64 << 10;

/// The permission required to call a route. The authentication middleware checks it before the
/// handler runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RouteAccess {
    /// Any client, for the given reason.
    Public(&'static str),
    /// Any client with a review link. The handler's `Guest` extractor verifies the link.
    ReviewLink,
    /// Any user or API token.
    Account,
    /// Any user or API token. The handler filters its response, and checks the ids in the request.
    /// A route with a body gets one of the next two instead; see [`Self::before_parsing`].
    CheckedByHandler,
    /// An account with this permission in at least one project. The handler checks the rest.
    InSomeProject(Permission),
    /// A permission on the objects that the request names, which the handler checks. An account that
    /// has it in no project can only send as much as an unauthenticated client, which is enough to
    /// be told what is missing or skipped.
    OnNamed(Permission),
    /// A permission in the project of the object that `{id}` in the path names.
    On(Object, Permission),
    /// An administrator, once the cluster has users.
    Admin,
    /// A client on the node's own machine.
    Machine,
}

impl RouteAccess {
    /// Whether the route is served without a token or session.
    pub(super) const fn is_public(self) -> bool {
        matches!(self, Self::Public(_) | Self::ReviewLink)
    }

    /// Adds the default check to a route whose handler would otherwise parse any account's body.
    fn before_parsing(self, operation: &Operation, idempotency: Idempotency) -> Self {
        let (Self::CheckedByHandler, Some(body)) = (self, &operation.request_body) else {
            return self;
        };
        let needed = match idempotency {
            Idempotency::Safe => Permission::Watch,
            _ => Permission::Edit,
        };

        match body.content.keys().next().map(String::as_str) {
            // tus doesn't parse its data.
            Some("application/offset+octet-stream") => self,
            Some("application/json" | "application/x-www-form-urlencoded") => Self::OnNamed(needed),
            _ => Self::InSomeProject(needed),
        }
    }
}

/// How a route treats an `Idempotency-Key`. A change is `Keyed` unless it gives a reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Idempotency {
    /// The request changes nothing.
    Safe,
    /// A request with a key takes effect once. The handler must take new ids from
    /// [`idempotency_header::new_id`]. If its commands depend on what is already there, as those
    /// of an import do, it must use `propose_difference` and random ids instead.
    Keyed,
    /// The key is ignored, but clients can retry, for the given reason. A late retry must not undo
    /// another user's change.
    Repeatable(&'static str),
    /// The key is ignored, for the given reason, so clients don't retry.
    Ignored(&'static str),
    /// The key is ignored, for the given reason, and the request can commit several times. Each
    /// step must leave a state from which the client can continue. All other routes commit once.
    Steps(&'static str),
}

/// Declares a route.
///
/// `route!(handler, permission, idempotency)` takes the method and path from the handler's
/// `utoipa::path` annotation. `route!(GET "/path", handler, permission, idempotency)` declares a
/// route that is not part of the API description.
macro_rules! route {
    ($($handler:ident)::+, $permission:expr, $idempotency:expr) => {{
        // The public form of this macro would give axum the unboxed handler, and build the schemas.
        use utoipa_axum::routes as read;
        $crate::route::Route::described(
            $crate::route::Annotation {
                path: read!(@path [path()] of $($handler)::+),
                methods: read!(@path [methods()] of $($handler)::+),
                operation: read!(@path [operation()] of $($handler)::+),
                tags: read!(@path [tags()] of $($handler)::+),
                add_schemas: |schemas| read!(@path [schemas(schemas)] of $($handler)::+),
            },
            $crate::route::BoxedHandler::new($($handler)::+),
            $permission,
            $idempotency,
        )
    }};
    ($method:ident $path:expr, $handler:expr, $permission:expr, $idempotency:expr) => {
        $crate::route::Route::undescribed(
            axum::http::Method::$method,
            $path,
            $crate::route::BoxedHandler::new($handler),
            $permission,
            $idempotency,
        )
    };
}
pub(super) use route;

/// A handler without its type.
///
/// axum wraps a handler in dozens of generic types, and for each of them the compiler checks again
/// that the handler's future is `Send`. With one type for all handlers, it does so only once.
#[derive(Clone)]
pub(super) struct BoxedHandler<S>(Arc<dyn Fn(Request, S) -> ResponseFuture + Send + Sync>);

type ResponseFuture = BoxFuture<'static, Response>;

impl<S: 'static> BoxedHandler<S> {
    pub(super) fn new<T: 'static>(handler: impl Handler<T, S, Future = ResponseFuture>) -> Self {
        Self(Arc::new(move |request, state| {
            handler.clone().call(request, state)
        }))
    }
}

impl<S: Clone + 'static> Handler<(), S> for BoxedHandler<S> {
    type Future = ResponseFuture;

    fn call(self, request: Request, state: S) -> ResponseFuture {
        self.0(request, state)
    }
}

/// Appends the schemas that an operation refers to. Only the API description needs them, and
/// building them for every route would slow down a node's start.
type AddSchemas = fn(&mut Vec<(String, RefOr<Schema>)>);

/// A handler's `utoipa::path` annotation.
pub(super) struct Annotation {
    pub(super) path: String,
    pub(super) methods: Vec<HttpMethod>,
    pub(super) operation: Operation,
    pub(super) tags: Vec<&'static str>,
    pub(super) add_schemas: AddSchemas,
}

/// Everything about a route except its handler.
pub(super) struct Declaration {
    pub(super) method: Method,
    /// The whole path, with parameters in braces.
    pub(super) path: String,
    pub(super) permission: RouteAccess,
    pub(super) idempotency: Idempotency,
    /// The handler's annotation, if the route is part of the API description.
    pub(super) operation: Option<Operation>,
    pub(super) add_schemas: AddSchemas,
}

/// One method of one path, with a handler whose state is `S`.
pub(super) struct Route<S = Api> {
    declaration: Declaration,
    handler: MethodRouter<S>,
    body_max_bytes: usize,
}

impl<S: Clone + Send + Sync + 'static> Route<S> {
    pub(super) fn described(
        annotation: Annotation,
        handler: BoxedHandler<S>,
        permission: RouteAccess,
        idempotency: Idempotency,
    ) -> Self {
        let method = match annotation.methods[..] {
            [HttpMethod::Get] => Method::GET,
            [HttpMethod::Head] => Method::HEAD,
            [HttpMethod::Options] => Method::OPTIONS,
            [HttpMethod::Post] => Method::POST,
            [HttpMethod::Put] => Method::PUT,
            [HttpMethod::Patch] => Method::PATCH,
            [HttpMethod::Delete] => Method::DELETE,
            _ => unreachable!("an annotation has one method"),
        };
        let mut operation = annotation.operation;
        for tag in annotation.tags {
            operation.tags.get_or_insert_default().push(tag.to_owned());
        }

        let permission = permission.before_parsing(&operation, idempotency);
        let mut route =
            Self::undescribed(method, &annotation.path, handler, permission, idempotency);
        route.declaration.operation = Some(operation);
        route.declaration.add_schemas = annotation.add_schemas;
        route
    }

    pub(super) fn undescribed(
        method: Method,
        path: &str,
        handler: BoxedHandler<S>,
        permission: RouteAccess,
        idempotency: Idempotency,
    ) -> Self {
        let filter = MethodFilter::try_from(method.clone()).expect("routes use standard methods");
        Self {
            declaration: Declaration {
                method,
                path: path.to_owned(),
                permission,
                idempotency,
                operation: None,
                add_schemas: |_| (),
            },
            handler: on(filter, handler),
            body_max_bytes: match permission {
                RouteAccess::Public(_) => PUBLIC_BODY_MAX_BYTES,
                _ => BODY_MAX_BYTES,
            },
        }
    }

    /// Sets the maximum request body size.
    pub(super) fn body_limit(mut self, max_bytes: usize) -> Self {
        self.body_max_bytes = max_bytes;
        self
    }

    pub(super) fn into_declaration(self) -> Declaration {
        self.declaration
    }
}

/// Builds a router that is to be nested at `prefix`. Keyed routes need the catalogue's handle as a
/// request extension.
pub(super) fn router<S: Clone + Send + Sync + 'static>(
    routes: impl IntoIterator<Item = Route<S>>,
    prefix: &str,
) -> Router<S> {
    let mut paths = BTreeMap::<String, MethodRouter<S>>::new();
    for route in routes {
        let mut handler = route.handler;
        if route.declaration.idempotency == Idempotency::Keyed {
            handler = handler.route_layer(from_fn(idempotency_header::once));
        }
        if route.declaration.idempotency != Idempotency::Safe {
            let is_in_steps = matches!(route.declaration.idempotency, Idempotency::Steps(_));
            handler = handler.route_layer(from_fn_with_state(
                is_in_steps,
                idempotency_header::own_write,
            ));
        }
        if !route.declaration.method.is_safe() {
            handler = handler.route_layer(from_fn_with_state(
                route.body_max_bytes,
                extractor_errors::name_limit,
            ));
        }
        // A route that commits in steps can stream its body.
        if route.body_max_bytes > whole_body::MIN_BYTES
            && !matches!(route.declaration.idempotency, Idempotency::Steps(_))
        {
            let join = from_fn_with_state(route.body_max_bytes, whole_body::join);
            handler = handler.route_layer(join);
        }
        let handler = handler.route_layer(DefaultBodyLimit::max(route.body_max_bytes));
        let methods = paths.entry(route.declaration.path).or_default();
        *methods = std::mem::take(methods).merge(handler);
    }
    paths
        .into_iter()
        .fold(Router::new(), |router, (path, methods)| {
            let path = path
                .strip_prefix(prefix)
                .expect("the route is below the prefix");
            // axum adds the `Allow` header.
            let refuse = |method: Method| async move { Error::method_not_allowed(&method) };
            router.route(path, methods.fallback(refuse))
        })
}

/// The permissions of routes, by path and method.
#[derive(Debug)]
pub(super) struct AccessTable(BTreeMap<String, Vec<(Method, RouteAccess)>>);

impl AccessTable {
    pub(super) fn new(routes: Vec<Declaration>) -> Self {
        let mut paths = BTreeMap::<String, Vec<_>>::new();
        for route in routes {
            paths
                .entry(route.path)
                .or_default()
                .push((route.method, route.permission));
        }
        Self(paths)
    }

    /// The permission for a request that matched `path`; `None` if the path was never declared.
    pub(super) fn find(&self, method: &Method, path: &str) -> Option<RouteAccess> {
        let methods = self.0.get(path)?;
        let of = |target: &Method| {
            let found = methods.iter().find(|(method, _)| method == target);
            found.map(|(_, permission)| *permission)
        };
        let declared = of(method).or_else(|| of(&Method::GET).filter(|_| method == Method::HEAD));
        // An undeclared method only gets a 405 response. That needs an account unless all methods
        // of the path are public.
        declared.or_else(|| {
            let is_public = methods.iter().all(|(_, permission)| permission.is_public());
            Some(if is_public {
                RouteAccess::Public("the method is not allowed")
            } else {
                RouteAccess::Account
            })
        })
    }

    /// The paths whose methods are all public, and the other paths.
    pub(super) fn public_and_closed(&self) -> (Vec<&str>, Vec<&str>) {
        let paths = self.0.keys().map(String::as_str);
        paths.partition(|path| {
            self.0[*path]
                .iter()
                .all(|(_, permission)| permission.is_public())
        })
    }
}
