// Generates a request for a route from the node's OpenAPI document.

/** The variable for a path parameter, by the segment before it. Changes go to what `scenario.mjs` has just created. */
const CHANGED = {
  "api-tokens": "name",
  bins: "bin",
  cards: "card",
  clips: "newClip",
  comments: "reply",
  deliveries: "delivery",
  folders: "folder",
  frames: "frame",
  groups: "group",
  jobs: "job",
  luts: "lut",
  markers: "marker",
  mp4: "video",
  nodes: "node",
  notes: "guestMarker",
  original: "video",
  people: "user",
  policies: "policy",
  pools: "name",
  presets: "name",
  projects: "project",
  proxies: "newProxy",
  proxy: "proxy",
  r: "link",
  rules: "rule",
  searches: "search",
  shares: "share",
  stringouts: "newStringout",
  subclip: "clip",
  transcripts: "newTranscript",
  "upload-links": "uploadLink",
  uploads: "upload",
  verify: "verification",
  videos: "unshared",
  webhooks: "webhook",
};

/** Reads go to rendered media, and to a project that grows. */
const READ = {
  ...CHANGED,
  clips: "clip",
  projects: "project0",
  proxies: "proxy",
  stringouts: "stringout",
  transcripts: "transcript",
  videos: "video",
};

/** Values of required strings, by field name. */
const STRINGS = { archive: "vault", project: "$project0", video: "$unshared", videos: "$unshared" };

/** Returns the document's routes, each with its `name`, a `pattern` for its paths, and a generated `request`. */
export function routesOf(document) {
  const routes = Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([verb, operation]) => {
      const method = verb.toUpperCase();
      const relative = path.replace("/api/v1", "");
      return {
        method,
        name: `${method} ${relative}`,
        pattern: new RegExp(`^${path.replace(/\{\w+\}/g, "[^/]+")}$`),
        request: generate(method, relative, operation, document.components.schemas),
      };
    }),
  );
  // As in the router, a literal segment wins over a parameter.
  return routes.sort((left, right) => left.name.split("{").length - right.name.split("{").length);
}

function generate(method, template, operation, schemas) {
  const variables = method === "GET" ? READ : CHANGED;
  const path = template.replace(/([\w-]*)\/\{(\w+)\}/g, (_, parent, name) => `${parent}/$${variables[parent] ?? name}`);
  const query = (operation.parameters ?? [])
    .filter((parameter) => parameter.in === "query" && parameter.required)
    .map(({ name, schema }) => `${name}=${sample(schema, name, schemas)}`)
    .join("&");
  const schema = operation.requestBody?.content["application/json"]?.schema;
  const body = schema ? ` ${JSON.stringify(sample(schema, "", schemas))}` : "";
  const user = operation.description?.includes("Requires a client on the node's own machine") ? "machine: " : "";
  return `${user}${method} ${path}${query && `?${query}`}${body}`;
}

/** The smallest value of a schema. It asks for a dry run where there is one, to keep the library as it is. */
function sample(schema, name, schemas) {
  const nested = (child) => sample(child, name, schemas);
  const choices = schema.oneOf ?? schema.anyOf;
  if (schema.$ref) return nested(schemas[schema.$ref.split("/").at(-1)]);
  if (choices) return nested(choices.find(({ type }) => type !== "null"));
  if (schema.allOf) return Object.assign({}, ...schema.allOf.map(nested));
  if (schema.enum) return schema.enum[0];
  if (name === "selection") return { videos: ["$unshared"] };

  switch ([schema.type].flat()[0]) {
    case "string":
      return STRINGS[name] ?? "$name";
    case "integer":
    case "number":
      return Math.max(1, schema.minimum ?? 1);
    case "boolean":
      return name === "dry_run";
    case "array":
      return schema.items ? [nested(schema.items)] : [];
    default:
      return Object.fromEntries(
        Object.entries(schema.properties ?? {})
          .filter(([field]) => schema.required?.includes(field) || field === "dry_run")
          .map(([field, child]) => [field, sample(child, field, schemas)]),
      );
  }
}
