/** Gives a shared resolver its fourth argument, which guards of existing servers read, and limits where it writes. */
import { BadUserInputError } from '../../common/errors.ts';
import type { ResolverInfo } from '../../definitions/shared-resolvers.ts';
import type { SharedResolver } from './shared-tools.ts';

type InformedResolver = (parent: unknown, args: unknown, tools: object, info: ResolverInfo) => unknown;
type Operation = ResolverInfo['operation']['operation'];
type Write = (...given: unknown[]) => unknown;

const writeNames = ['upsert', 'update', 'remove'];

function refuseWrite({ parentType, fieldName }: ResolverInfo, problem: string): never {
  throw new BadUserInputError(`${parentType.name}.${fieldName}`, problem);
}

const onlyReads = 'cannot write: move the write to a field of Mutation, or of a namespace of mutations';
const tooLate = 'cannot write after it has returned: give the field that writes a resolver of its own';

/** The info depends only on the field, so that the server and a device compute the same value in any operation. */
export function withInfo(
  resolver: InformedResolver,
  type: string,
  fieldName: string,
  operation: Operation,
): SharedResolver {
  const info: ResolverInfo = { fieldName, parentType: { name: type }, operation: { operation } };
  if (operation === 'mutation')
    return (parent, args, tools) => whileRunning(tools, info, (own) => resolver(parent, args, own, info));
  const refuse = () => refuseWrite(info, onlyReads);
  return (parent, args, tools) =>
    resolver(parent, args, { ...tools, upsert: refuse, update: refuse, remove: refuse }, info);
}

/** A commit or a replay runs only the resolver again, and would lose the write of a method that it has returned. */
function whileRunning(tools: object, info: ResolverInfo, run: (tools: object) => unknown): unknown {
  let isRunning = true;
  const writes = writeNames.map((name): [string, Write] => [
    name,
    (...given) => (isRunning ? Reflect.get(tools, name)(...given) : refuseWrite(info, tooLate)),
  ]);
  try {
    return run({ ...tools, ...Object.fromEntries(writes) });
  } finally {
    isRunning = false;
  }
}
