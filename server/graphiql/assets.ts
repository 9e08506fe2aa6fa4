/** GraphiQL's code and styles. In a build, scripts/bundle-libraries.js replaces this by a reader of a compressed copy. */
type Assets = Readonly<Record<'css' | 'js' | 'editorWorkerService' | 'graphqlWorker' | 'jsonWorker', string>>;

export const readAssets = (): Promise<Assets> => import('@graphql-yoga/render-graphiql/graphiql');
