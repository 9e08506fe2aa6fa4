// In a clone, `tideline` is a link. Vitest would compile it like the app's own code, with a second copy of graphql.
export default { test: { server: { deps: { external: [/\/dist\//] } } } };
