// Lists the changes between two OpenAPI documents that can break a client of the first one.

const entries = (object) => Object.entries(object ?? {});
const missing = (these, from) => these.filter((one) => !from.includes(one));

/** Follows a reference to a component. */
const resolve = (document, item) =>
  item?.$ref
    ?.split("/")
    .slice(1)
    .reduce((at, key) => at[key], document) ?? item;

/** Flattens references, `allOf` and nullable `oneOf` into one schema, with its `name` and a list of `types`. */
function flatten(document, schema = {}) {
  if (schema.$ref) return { ...flatten(document, resolve(document, schema)), name: schema.$ref.split("/").pop() };
  const variants = (schema.oneOf ?? schema.anyOf)?.map((variant) => flatten(document, variant));
  const others = variants?.filter(({ types }) => types.join() !== "null");
  if (others?.length === 1 && variants.length === 2) return { ...others[0], types: [...others[0].types, "null"] };
  const parts = [schema, ...(schema.allOf ?? []).map((part) => flatten(document, part))];
  return {
    ...schema,
    variants,
    types: [schema.type ?? (schema.allOf ? "object" : [])].flat(),
    properties: Object.assign({}, ...parts.map(({ properties }) => properties)),
    required: parts.flatMap(({ required }) => required ?? []),
  };
}

class Comparison {
  changes = new Set();
  #visited = new Set();

  constructor(before, after) {
    Object.assign(this, { before, after });
  }

  #report(place, change, names = [""]) {
    for (const name of names) this.changes.add(`${place}: ${change} ${name}`.trim());
  }

  /** Clients write an input and read an output, so inputs may only widen and outputs only narrow, except for their enums. */
  #schema(at, isInput, ...schemas) {
    const [old, now] = [flatten(this.before, schemas[0]), flatten(this.after, schemas[1])];
    const place = old.name ?? at;
    const visit = `${place} ${now.name} ${isInput} ${old.types} ${now.types}`;
    if (this.#visited.has(visit)) return;
    this.#visited.add(visit);
    const [written, read] = isInput ? [old, now] : [now, old];
    const verb = isInput ? "no longer accepts" : "can now return";
    if (read.types.length > 0) this.#report(at, `${verb} the type`, missing(written.types, read.types));
    if (isInput && read.enum) this.#report(place, `${verb} the value`, missing(written.enum ?? ["*"], read.enum));
    this.#report(place, "lost the field", missing(Object.keys(old.properties), Object.keys(now.properties)));
    const unwritten = missing(read.required, written.required).filter((name) => now.properties[name]);
    this.#report(place, isInput ? "now requires" : "can now omit", unwritten);
    for (const [name, field] of entries(old.properties)) {
      if (now.properties[name]) this.#schema(`${place}.${name}`, isInput, field, now.properties[name]);
    }
    for (const key of ["items", "additionalProperties"]) {
      if (typeof old[key] === "object") this.#schema(`${place}[]`, isInput, old[key], now[key]);
    }
    if (old.variants) this.#variants(place, isInput, old.variants, now.variants ?? [now]);
  }

  /** Pairs variants by the value of their tag, such as `kind`, or else by name or type. */
  #variants(place, isInput, ...lists) {
    const tagOf = ({ properties, name, types }) =>
      Object.values(properties).find((field) => field.enum?.length === 1)?.enum[0] ?? name ?? types.join();
    const [old, now] = lists.map((variants) => new Map(variants.map((variant) => [tagOf(variant), variant])));
    this.#report(place, "lost the variant", missing([...old.keys()], [...now.keys()]));
    for (const [tag, variant] of old) if (now.has(tag)) this.#schema(`${place}.${tag}`, isInput, variant, now.get(tag));
  }

  #content(place, isInput, old, now) {
    for (const [type, { schema }] of entries(old?.content)) {
      const found = now?.content?.[type];
      if (found) this.#schema(place, isInput, schema, found.schema);
      else this.#report(place, "lost the content type", [type]);
    }
  }

  operation(place, old, now) {
    if (!now) return this.#report(place, "was removed");
    if (old.operationId !== now.operationId) this.#report(place, "lost the operation ID", [old.operationId]);
    const byName = (document, { parameters = [] }) =>
      new Map(parameters.map((one) => resolve(document, one)).map((one) => [`${one.in} ${one.name}`, one]));
    const [had, has] = [byName(this.before, old), byName(this.after, now)];
    this.#report(place, "lost the parameter", missing([...had.keys()], [...has.keys()]));
    for (const [name, { required, schema }] of has) {
      if (required && !had.get(name)?.required) this.#report(place, "now requires", [name]);
      if (had.has(name)) this.#schema(`${place} ${name}`, true, had.get(name).schema, schema);
    }
    if (now.requestBody?.required && !old.requestBody?.required) this.#report(place, "now requires a body");
    this.#content(`${place} body`, true, old.requestBody, now.requestBody);
    this.#report(place, "lost the response", missing(Object.keys(old.responses), Object.keys(now.responses)));
    for (const status of Object.keys(old.responses).filter((status) => now.responses[status])) {
      const responses = [resolve(this.before, old.responses[status]), resolve(this.after, now.responses[status])];
      const headers = responses.map((response) => Object.keys(response.headers ?? {}));
      this.#report(`${place} ${status}`, "lost the header", missing(...headers));
      this.#content(`${place} ${status}`, false, ...responses);
    }
  }
}

/** Returns one sentence for each breaking change. */
export function breakingChanges(before, after) {
  const comparison = new Comparison(before, after);
  for (const [path, operations] of entries(before.paths)) {
    for (const [method, operation] of entries(operations)) {
      comparison.operation(`${method.toUpperCase()} ${path}`, operation, after.paths[path]?.[method]);
    }
  }
  return [...comparison.changes];
}
