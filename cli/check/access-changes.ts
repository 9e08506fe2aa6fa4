/** Lists each change that shows somebody more than before, or that cannot be proved to show no more. */
import { type ExposedSink, type Exposure, exposureOf } from '../../access/exposure.ts';
import { and, implies, isSignedIn, nobody } from '../../access/formulas.ts';
import { namesField } from '../../access/guarded-fields.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';
import type { Change } from './definition-changes.ts';
import { ExposedRules } from './exposed-rules.ts';
import { indirectChanges } from './indirect-access.ts';
import type { Deployed } from './option-changes.ts';
import { throughChanges } from './through-changes.ts';

/** One collection in two deploys. */
interface Compared {
  readonly plural: string;
  readonly was: ExposedRules;
  readonly is: ExposedRules;
}

/** @param deployed has each collection with a definition or with documents */
export function accessChanges(before: Exposure, deployed: Deployed, definitions: Definitions): readonly Change[] {
  const after = exposureOf(definitions, []);
  const names = new Set([...before.collections.map(({ name }) => name), ...deployed.keys()]);
  // A collection without documents may still have versions.
  for (const { collection } of before.recorded) names.add(collection);
  const ofCollections = [...names].flatMap((name) => {
    const plural = name === null ? 'otherCollections' : (definitions.get(name)?.plural ?? name);
    const compared = { plural, was: new ExposedRules(before, name), is: new ExposedRules(after, name) };
    if (!compared.was.isDefined && !compared.is.isDefined) return [];
    if (implies(compared.is.whoMay('read'), nobody)) return [];
    const joinsApi = name !== null && deployed.get(name)?.api === false && definitions.get(name)?.api !== false;
    return [
      ...documentChanges(compared, joinsApi),
      ...(name === null ? [] : fieldChanges(compared, name, before, definitions)),
      ...historyChanges(compared, before.historyDays, after.historyDays),
    ];
  });
  const ofMutations = definitions.collections.flatMap((definition) => {
    const was = new ExposedRules(before, definition.name);
    return was.isDefined ? throughChanges(definition, was, new ExposedRules(after, definition.name)) : [];
  });
  return [
    ...ofCollections,
    ...ofMutations,
    ...indirectChanges(before, after, deployed, definitions),
    ...sinkChanges(before, after),
  ];
}

function documentChanges({ plural, was, is }: Compared, joinsApi: boolean): readonly Change[] {
  if (!joinsApi && implies(is.whoMay('read'), was.whoMay('read'))) return [];
  if (!is.isDefined) {
    const what = 'loses its own rules, and otherCollections may show it to more users';
    return [{ effect: 'leak', plural, what, steps: ['Keep its definition while it has documents or versions.'] }];
  }
  return [{ effect: 'wider', plural, what: joinsApi ? 'had api: false, and its readers get it' : widening(was, is) }];
}

function widening(was: ExposedRules, is: ExposedRules): string {
  const admitsVisitors = (rules: ExposedRules) => !implies(rules.whoMay('read'), isSignedIn);
  if (admitsVisitors(is) && !admitsVisitors(was)) return 'becomes readable without a sign-in';
  if (implies(was.whoMay('read'), nobody)) return 'was only for the admin, and gets a read rule';
  return 'has a read rule that may allow more';
}

const recordingSteps = [
  '1. Keep the field and its read rule, and deploy this release, which records guarded fields.',
  '2. Remove the field. It then stays hidden from all but the admin.',
];

function fieldChanges(
  { plural, was, is }: Compared,
  name: string,
  before: Exposure,
  definitions: Definitions,
): readonly Change[] {
  const records = before.recorded.filter(({ collection }) => collection === name);
  const recorded = new Map(records.map((record) => [record.field, record]));
  const changes: Change[] = [];
  for (const { field, path, formula } of was.ofFields('read')) {
    if (implies(is.readersOf(path), formula)) continue;
    if (namesField(definitions, name, path)) {
      const what = is.given('read', field) ? 'has a read rule that may allow more' : 'loses its read rule';
      changes.push({ effect: 'wider', plural, field, what });
    } else if (!recorded.has(field)) {
      const what =
        'leaves with its read rule, which the running server has not recorded, so all readers get its values';
      changes.push({ effect: 'leak', plural, field, what, steps: recordingSteps });
    }
  }
  for (const { field, isRetired } of recorded.values()) {
    const path = parseKeypath(field, 'field');
    if (isRetired && namesField(definitions, name, path) && !implies(is.readersOf(path), nobody))
      changes.push({ effect: 'wider', plural, field, what: 'once had a read rule, and its stored values show again' });
  }
  return changes;
}

function historyChanges({ plural, was, is }: Compared, formerDays: number, days: number): readonly Change[] {
  const former = was.given('history');
  const rule = is.given('history');
  const readers = and([is.whoMay('read'), rule ?? isSignedIn]);
  const wider = (what: string): readonly Change[] => [{ effect: 'wider', plural, what }];
  if (implies(readers, nobody)) return [];
  // A feed shows former values under this rule, even at a site without a history.
  if (rule && !former) return wider('gets a history rule, which shows users the versions that others wrote');
  if (rule && former && !implies(readers, former)) return wider('has a history rule that may allow more');
  if (days === 0) return [];
  if (!rule) {
    const isOpened = formerDays > 0 && former !== undefined && !implies(readers, former);
    return isOpened ? wider('loses its history rule, so writers get their own versions') : [];
  }
  if (formerDays === 0) return wider('gets a history, which its rule shows to users');
  return days > formerDays ? wider(`shows its versions for ${days} days instead of ${formerDays}`) : [];
}

function sinkChanges({ sinks: before }: Exposure, { sinks: after }: Exposure): readonly Change[] {
  const formerByName = new Map(before.map((sink) => [sink.name, sink]));
  return after
    .filter(leavesServer)
    .flatMap((sink) =>
      sinkWidenings(formerByName.get(sink.name), sink).map(
        (what): Change => ({ effect: 'wider', plural: 'sinks', field: sink.name, what }),
      ),
    );
}

/** Whether users or a URL get the events, and not only own code and the admin. */
const leavesServer = ({ readers, webhook }: ExposedSink): boolean => webhook !== null || !implies(readers, nobody);

function sinkWidenings(was: ExposedSink | undefined, is: ExposedSink): readonly string[] {
  if (was === undefined) return [`is new, and shows the changes of ${is.collections.join(', ')}`];
  const found: string[] = [];
  const added = is.collections.filter((name) => !was.collections.includes(name));
  if (added.length > 0) found.push(`also shows the changes of ${added.join(', ')}`);
  if (is.before && !was.before) found.push('also shows the values before each change');
  if (!implies(is.readers, was.readers)) found.push('gets more readers');
  if (is.keptMilliseconds > was.keptMilliseconds && !implies(is.readers, nobody)) found.push('keeps its events longer');
  const hadAllRights = was.webhook?.role === null;
  if (is.webhook && !hadAllRights && is.webhook.role !== was.webhook?.role)
    found.push(`sends what ${is.webhook.role === null ? 'the admin' : `the role ${is.webhook.role}`} sees`);
  return found;
}
