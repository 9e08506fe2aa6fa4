/** Validates a document by a schema that is only a part of the server's. */
import {
  type ASTNode,
  type DocumentNode,
  ExecutableDefinitionsRule,
  FieldsOnCorrectTypeRule,
  FragmentsOnCompositeTypesRule,
  type GraphQLError,
  getNamedType,
  KnownArgumentNamesRule,
  KnownDirectivesRule,
  KnownFragmentNamesRule,
  LoneAnonymousOperationRule,
  NoFragmentCyclesRule,
  NoUndefinedVariablesRule,
  NoUnusedFragmentsRule,
  NoUnusedVariablesRule,
  OverlappingFieldsCanBeMergedRule,
  PossibleFragmentSpreadsRule,
  ProvidedRequiredArgumentsRule,
  ScalarLeafsRule,
  SingleFieldSubscriptionsRule,
  TypeInfo,
  UniqueArgumentNamesRule,
  UniqueDirectivesPerLocationRule,
  UniqueFragmentNamesRule,
  UniqueInputFieldNamesRule,
  UniqueOperationNamesRule,
  UniqueVariableNamesRule,
  ValidationContext,
  ValuesOfCorrectTypeRule,
  VariablesAreInputTypesRule,
  VariablesInAllowedPositionRule,
  visit,
  visitInParallel,
  visitWithTypeInfo,
} from 'graphql';
import type { Api } from './api.ts';

/** All but those about unknown types and introspection. `specifiedRules` would also bundle the rules for schemas. */
const rules = [
  ExecutableDefinitionsRule,
  UniqueOperationNamesRule,
  LoneAnonymousOperationRule,
  SingleFieldSubscriptionsRule,
  FragmentsOnCompositeTypesRule,
  VariablesAreInputTypesRule,
  ScalarLeafsRule,
  FieldsOnCorrectTypeRule,
  UniqueFragmentNamesRule,
  KnownFragmentNamesRule,
  NoUnusedFragmentsRule,
  PossibleFragmentSpreadsRule,
  NoFragmentCyclesRule,
  UniqueVariableNamesRule,
  NoUndefinedVariablesRule,
  NoUnusedVariablesRule,
  KnownDirectivesRule,
  UniqueDirectivesPerLocationRule,
  KnownArgumentNamesRule,
  UniqueArgumentNamesRule,
  ValuesOfCorrectTypeRule,
  ProvidedRequiredArgumentsRule,
  VariablesInAllowedPositionRule,
  OverlappingFieldsCanBeMergedRule,
  UniqueInputFieldNamesRule,
];

/** The errors of a document, without those about fields and types that the server may have. */
export function errorsIn(document: DocumentNode, { schema, manifest }: Api): readonly GraphQLError[] {
  const errors: GraphQLError[] = [];
  const foreign = new Set<ASTNode | undefined>();
  const types = new TypeInfo(schema);
  const context = new ValidationContext(schema, document, types, (error) => errors.push(error));
  const isServerOnly = (type: string, field: string) => {
    const known = manifest.types[type];
    return (
      /^(Query|Mutation|Subscription)$/.test(type) || (known && 'fields' in known && known.serverOnly?.includes(field))
    );
  };
  const visitor = visitInParallel([
    {
      Field(node) {
        const field = types.getFieldDef();
        if (field && getNamedType(field.type).extensions.isOpaque) foreign.add(node.selectionSet);
        if (!field && isServerOnly(String(types.getParentType()), node.name.value)) foreign.add(node);
      },
      FragmentDefinition({ typeCondition }) {
        if (types.getType() && getNamedType(types.getType())?.extensions.isOpaque) foreign.add(typeCondition);
      },
    },
    ...rules.map((rule) => rule(context)),
  ]);
  visit(document, visitWithTypeInfo(types, visitor));
  return errors.filter(({ nodes = [] }) => !nodes.some((node) => foreign.has(node)));
}
