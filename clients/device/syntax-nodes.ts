/** Lists the nodes of a syntax tree. With `visit` of graphql-js, the first chunk would have its whole visitor. */
import type { ASTNode } from 'graphql';

/** The `loc` of a node has no `kind`, so its chain of tokens is left out. */
const isNode = (member: unknown): member is ASTNode => typeof Object(member).kind === 'string';

/** The roots and all nodes below them, in the order of the text. */
export function* nodesIn(roots: readonly ASTNode[]): Iterable<ASTNode> {
  const pending = [...roots].reverse();
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    yield node;
    const children = Object.values(node).flat().filter(isNode);
    for (const child of children.reverse()) pending.push(child);
  }
}
