/** GraphiQL's code and styles. scripts/bundle-libraries.js builds this as a reader of a compressed copy. */
type Assets = Readonly<Record<'css' | 'js' | 'editorWorkerService' | 'graphqlWorker' | 'jsonWorker', string>>;

export const readAssets = (): Promise<Assets> => import('@graphql-yoga/render-graphiql/graphiql');
