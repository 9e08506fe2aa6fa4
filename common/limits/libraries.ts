/** What the adapters of GraphQL libraries keep and load by themselves. */
export const libraryLimits = {
  /** So many unused queries remember their pages, so that a list has its length when the user comes back to it. */
  rememberedLists: 20,
  /** So many unused queries stay live until the server has given the values that their last results lack. */
  leftQueries: 20,
  /** A paged list adds at most so many pages to keep the rows that it has shown. Each page is a watch. */
  addedPages: 50,
  /** A first page grows by at most so many rows to keep those that it has shown. */
  addedRows: 1_000,
  /** A row that has left a list's last page counts as removed after so many further pages without a known row. */
  searchedPages: 10,
  /** Of so many queries, an adapter remembers where their data came from. */
  rememberedQueries: 1_000,
  /** A tab keeps so many results of a server's render, until the device has caught up with them. */
  renderedResults: 100,
  /** So long, a server's render waits for one operation. The browser then asks the device instead. */
  renderMilliseconds: 10_000,
  /** So long after its answer, a server's render keeps a suspended query. React reads it much sooner. */
  unmountedMilliseconds: 1_000,
  /** So long, a live result waits for the result of a mutation whose optimistic response it might double. */
  heldMilliseconds: 1_000,
  /** So long, a mutation with a file waits for the server to have the earlier mutations. */
  uploadWaitMilliseconds: 15_000,
};
