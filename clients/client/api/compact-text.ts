/**
 * Writes a parsed document as text before graphql-js has loaded. Only white space differs from what its `print` gives,
 * so a server still recognizes a trusted document.
 */
import type { ASTNode } from 'graphql';

const joined = (nodes: readonly ASTNode[] | undefined, start = '', end = ''): string =>
  nodes?.length ? `${start}${nodes.map(compactTextOf).join(' ')}${end}` : '';

const optional = (node: ASTNode | undefined, start = '', end = ''): string => joined(node && [node], start, end);

/** A node that no operation may have is left out, as a description is. */
export function compactTextOf(node: ASTNode): string {
  const name = 'name' in node ? optional(node.name) : '';
  const variables = 'variableDefinitions' in node ? joined(node.variableDefinitions, '(', ')') : '';
  const args = 'arguments' in node ? joined(node.arguments, '(', ')') : '';
  const directives = 'directives' in node ? joined(node.directives) : '';
  const condition = 'typeCondition' in node ? optional(node.typeCondition, ' on ') : '';
  const selections = 'selectionSet' in node ? optional(node.selectionSet) : '';
  const rest = name + variables + args + condition + directives + selections;
  switch (node.kind) {
    case 'Document':
      return joined(node.definitions);
    case 'OperationDefinition':
      return `${node.operation} ${rest}`;
    case 'FragmentDefinition':
      return `fragment ${rest}`;
    case 'VariableDefinition':
      return `${compactTextOf(node.variable)}:${compactTextOf(node.type)}${optional(node.defaultValue, '=')}${rest}`;
    case 'SelectionSet':
      return joined(node.selections, '{', '}');
    case 'Field':
      return optional(node.alias, '', ':') + rest;
    case 'FragmentSpread':
    case 'InlineFragment':
      return `...${rest}`;
    case 'Directive':
      return `@${rest}`;
    case 'Variable':
      return `$${name}`;
    case 'NamedType':
      return name;
    case 'ListType':
      return `[${compactTextOf(node.type)}]`;
    case 'NonNullType':
      return `${compactTextOf(node.type)}!`;
    default:
      return 'value' in node && typeof node.value === 'object' ? `${name}:${literalOf(node.value)}` : literalOf(node);
  }
}

function literalOf(node: ASTNode): string {
  switch (node.kind) {
    case 'Variable':
      return compactTextOf(node);
    case 'StringValue':
      return JSON.stringify(node.value);
    case 'NullValue':
      return 'null';
    case 'ListValue':
      return `[${joined(node.values)}]`;
    case 'ObjectValue':
      return `{${joined(node.fields)}}`;
    default:
      return 'value' in node ? String(node.value) : '';
  }
}
