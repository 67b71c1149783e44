//! `#[derive(Record)]`, which implements bincode's `Encode` and `Decode` for every format level.
//!
//! `protocol::record` describes the attributes, and has the functions that the generated code calls.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{
    Attribute, Data, DataEnum, DeriveInput, Error, Expr, ExprLit, Fields, Generics, Ident, Lit,
    LitInt, Member, Path, Result, Token, Variant, parse_quote,
};

#[proc_macro_derive(Record, attributes(since, record))]
pub fn derive_record(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let code = syn::parse(input).and_then(|input| expand(&input));
    code.unwrap_or_else(Error::into_compile_error).into()
}

/// The bodies of `encode` and `decode`.
struct Bodies {
    encode: TokenStream,
    decode: TokenStream,
}

fn expand(input: &DeriveInput) -> Result<TokenStream> {
    let name = &input.ident;
    if since(&input.attrs)?.is_some() {
        let message = "put `#[since]` on the field or variant that contains this type";
        return Err(Error::new_spanned(name, message));
    }
    let Bodies { encode, decode } = match (&input.data, stored_as(&input.attrs)?) {
        (Data::Struct(data), layout) => struct_bodies(&data.fields, layout.as_ref())?,
        (Data::Enum(data), None) => enum_bodies(name, data)?,
        _ => {
            let message = "a record is a struct, or an enum without `#[record(as = …)]`";
            return Err(Error::new_spanned(name, message));
        }
    };
    let encodable = with_bound(&input.generics, &quote!(record::Encode));
    let mut decodable = with_bound(&input.generics, &quote!(record::Decode<Context__>));
    decodable.params.push(parse_quote!(Context__));
    let (_, arguments, conditions) = input.generics.split_for_impl();
    let (encodable, decodable) = (encodable.split_for_impl().0, decodable.split_for_impl().0);
    Ok(quote! {
        const _: () = {
            use ::protocol::record;

            #[automatically_derived]
            impl #encodable record::Encode for #name #arguments #conditions {
                fn encode<Encoder__: record::Encoder>(
                    &self,
                    encoder: &mut Encoder__,
                ) -> ::core::result::Result<(), record::EncodeError> {
                    #encode
                    ::core::result::Result::Ok(())
                }
            }

            #[automatically_derived]
            impl #decodable record::Decode<Context__> for #name #arguments #conditions {
                fn decode<Decoder__: record::Decoder<Context = Context__>>(
                    decoder: &mut Decoder__,
                ) -> ::core::result::Result<Self, record::DecodeError> {
                    #decode
                }
            }
        };
    })
}

fn with_bound(generics: &Generics, bound: &TokenStream) -> Generics {
    let mut generics = generics.clone();
    for parameter in generics.type_params_mut() {
        parameter.bounds.push(parse_quote!(#bound));
    }
    generics
}

fn struct_bodies(fields: &Fields, layout: Option<&Path>) -> Result<Bodies> {
    let mut fields = parse_fields(fields)?;
    // A frozen layout contains the fields that have no `#[since]`. The others follow it.
    fields.retain(|field| layout.is_none() || field.since.is_some());
    let writes = fields.iter().map(|field| {
        let member = &field.member;
        field.write(&quote!(&self.#member))
    });
    let reads = fields.iter().map(Field::read);
    Ok(match layout {
        None => Bodies {
            encode: quote!(#(#writes)*),
            decode: quote!(::core::result::Result::Ok(Self { #(#reads)* })),
        },
        Some(layout) => Bodies {
            encode: quote! {
                record::Encode::encode(&#layout::from(self), encoder)?;
                #(#writes)*
            },
            decode: quote! {
                let stored: #layout = record::Decode::decode(decoder)?;
                ::core::result::Result::Ok(Self { #(#reads)* ..Self::from(stored) })
            },
        },
    })
}

fn enum_bodies(name: &Ident, data: &DataEnum) -> Result<Bodies> {
    let (mut encode_arms, mut decode_arms) = (Vec::new(), Vec::new());
    let mut previous_level = None;
    for (tag, variant) in (0_u32..).zip(&data.variants) {
        check_discriminant(variant, tag)?;
        let level = since(&variant.attrs)?;
        if level < previous_level {
            let message =
                "a variant can't be older than the one before it; append it with `#[since]`";
            return Err(Error::new_spanned(&variant.ident, message));
        }
        previous_level = level;

        let fields = parse_fields(&variant.fields)?;
        let bindings: Vec<Ident> = (0..fields.len())
            .map(|at| format_ident!("field{at}"))
            .collect();
        let members = fields.iter().map(|field| &field.member);
        let writes = fields
            .iter()
            .zip(&bindings)
            .map(|(field, name)| field.write(&quote!(#name)));
        let reads = fields.iter().map(Field::read);
        let can_write = level.map(|level| quote!(record::require_level(#level)?;));
        let can_read = level.map(|level| quote!(if record::has_level(#level)));
        let variant = &variant.ident;
        encode_arms.push(quote! {
            Self::#variant { #(#members: #bindings),* } => {
                #can_write
                record::Encode::encode(&#tag, encoder)?;
                #(#writes)*
            }
        });
        decode_arms.push(quote! {
            #tag #can_read => ::core::result::Result::Ok(Self::#variant { #(#reads)* }),
        });
    }
    let name = name.to_string();
    Ok(Bodies {
        encode: quote!(match self { #(#encode_arms)* }),
        decode: quote! {
            match <u32 as record::Decode<Context__>>::decode(decoder)? {
                #(#decode_arms)*
                tag => ::core::result::Result::Err(record::unknown_variant(#name, tag)),
            }
        },
    })
}

/// A variant is stored as its position, so an explicit number guards against reordering.
fn check_discriminant(variant: &Variant, position: u32) -> Result<()> {
    match &variant.discriminant {
        None => Ok(()),
        Some((
            _,
            Expr::Lit(ExprLit {
                lit: Lit::Int(number),
                ..
            }),
        )) if number.base10_parse::<u32>()? == position => Ok(()),
        Some((_, number)) => {
            let message = format!("this variant is stored as its position, {position}");
            Err(Error::new_spanned(number, message))
        }
    }
}

struct Field {
    member: Member,
    since: Option<u8>,
}

impl Field {
    /// The statement that encodes the field, to which `value` refers.
    fn write(&self, value: &TokenStream) -> TokenStream {
        if let Some(level) = self.since {
            quote!(record::encode_since(#level, #value, encoder)?;)
        } else {
            quote!(record::Encode::encode(#value, encoder)?;)
        }
    }

    /// The field's part of the struct expression that decodes the record.
    fn read(&self) -> TokenStream {
        let member = &self.member;
        if let Some(level) = self.since {
            quote!(#member: record::decode_since(#level, decoder)?,)
        } else {
            quote!(#member: record::Decode::decode(decoder)?,)
        }
    }
}

fn parse_fields(fields: &Fields) -> Result<Vec<Field>> {
    fields
        .iter()
        .zip(fields.members())
        .map(|(field, member)| since(&field.attrs).map(|since| Field { member, since }))
        .collect()
}

/// The format level in `#[since(N)]`.
fn since(attributes: &[Attribute]) -> Result<Option<u8>> {
    let found = attributes.iter().find(|it| it.path().is_ident("since"));
    found
        .map(|it| it.parse_args::<LitInt>()?.base10_parse())
        .transpose()
}

/// The type in `#[record(as = Type)]`.
fn stored_as(attributes: &[Attribute]) -> Result<Option<Path>> {
    let parse = |input: syn::parse::ParseStream<'_>| {
        input.parse::<Token![as]>()?;
        input.parse::<Token![=]>()?;
        input.parse::<Path>()
    };
    let found = attributes.iter().find(|it| it.path().is_ident("record"));
    found.map(|it| it.parse_args_with(parse)).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declarations_that_would_change_released_bytes_do_not_compile() {
        let error = |input| expand(&input).unwrap_err().to_string();
        let reordered = error(parse_quote! { enum Kind { Hdr = 1, Plain = 0 } });
        assert_eq!(reordered, "this variant is stored as its position, 0");
        let inserted = error(parse_quote! { enum Kind { #[since(4)] Hdr, Plain } });
        assert!(inserted.contains("can't be older"), "{inserted}");
        let misplaced = error(parse_quote! { #[since(4)] struct Rating(u8); });
        assert!(misplaced.contains("on the field or variant"), "{misplaced}");
    }
}
