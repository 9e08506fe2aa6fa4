/** Online, the device client shows the same or newer data and the same errors. Offline, it shows at least as much. */
import type { Frame, Row } from './app.ts';
import type { Scene } from './run.ts';
import { isSignIn, pageRows, pinnedRank, type Repertoire, type Shape, type Write } from './story.ts';

const textOf = (rows: readonly Row[]) => rows.map(({ rank, votes }) => `${rank}:${votes}`).join(' ');
const framesOf = ({ early, late }: Scene, view: string) => [...(early.get(view) ?? []), ...(late.get(view) ?? [])];
const lastOf = (scene: Scene, view: string): Frame => framesOf(scene, view).at(-1) ?? {};

function describeFrames(scene: Scene, view: string): string {
  const texts = framesOf(scene, view).map(({ rows, error = '' }) => `[${rows ? textOf(rows) : 'no rows'}]${error}`);
  return texts.filter((text, at) => text !== texts[at - 1]).join(' ');
}

function knownRows({ known }: Scene, shape: Shape | undefined): Row[] {
  const rows = [...known].map(([rank, votes]) => ({ rank, votes })).sort((one, other) => other.rank - one.rank);
  return rows.filter(({ rank }) => shape !== 'one' || rank === pinnedRank);
}

function shows({ rows }: Frame, { action, rank }: Write, { known }: Scene): boolean {
  const row = rows?.find((row) => row.rank === rank);
  return action === 'remove' ? rows !== undefined && row === undefined : row?.votes === (known.get(rank) ?? 0);
}

/** What makes a component throw. */
function* faultsOfTypes(frames: readonly Frame[]): Iterable<string> {
  if (frames.some(({ isVoid }) => isVoid)) yield 'has no data, although it is not loading and has no error';
  const hasNull = ({ rows, error }: Frame) => !error && rows?.some(({ quote }) => quote === null);
  if (frames.some(hasNull)) yield 'has null in a non-null field, without an error';
}

/** A view may be empty between two users, but it must not return to the former user's rows, or mix them in. */
function* faultsOfSignIn(view: string, ours: Scene): Iterable<string> {
  const isFormer = ({ rows }: Frame) => rows?.some(({ rank }) => !ours.known.has(rank)) === true;
  const frames = framesOf(ours, view);
  if (frames.some((frame, at) => isFormer(frame) && at > 0 && !isFormer(frames[at - 1] ?? {})))
    yield "shows the former user's rows again";
}

function* faultsOnTheWay(view: string, plain: Scene, ours: Scene): Iterable<string> {
  const { step, known } = ours;
  const frames = framesOf(ours, view);
  // A vote that fails may show until it has failed.
  const failedRank = step.kind === 'own' && ours.refusal !== undefined ? step.rank : undefined;
  for (const { rows = [] } of frames) {
    if (new Set(rows.map(({ rank }) => rank)).size < rows.length) yield 'shows a row twice';
    if (rows.some(({ rank, votes }) => votes > (known.get(rank) ?? votes) + Number(rank === failedRank)))
      yield 'counts a vote twice';
  }
  // A row that was added offline lacks the value until the server has answered.
  const hasHole = frames.some(({ rows }) => rows?.some(({ loud }) => loud === null));
  if (ours.isOnline && step.kind !== 'heal' && hasHole) yield 'lacks a value of the server';
  const plainFrames = framesOf(plain, view);
  if (plainFrames.every(({ rows }) => rows) && frames.some(({ rows }) => !rows)) yield 'is blank for a moment';
  const texts = new Set(frames.flatMap(({ rows }) => (rows ? textOf(rows.slice(0, pageRows)) : [])));
  const plainTexts = new Set(plainFrames.flatMap(({ rows }) => (rows ? textOf(rows.slice(0, pageRows)) : [])));
  const isFresh = ours.isOnline && step.kind === 'mount' && step.view === view && step.policy === 'network-only';
  if (isFresh && texts.size > plainTexts.size) yield 'begins with old data';
  if (step.kind !== 'own') return;
  const showsEarly = (scene: Scene) => shows(scene.early.get(view)?.at(-1) ?? {}, step, ours);
  const isInSight = step.action === 'spam' || shows(lastOf(ours, view), step, ours);
  const isGuessed = showsEarly(plain) && !shows(plainFrames[0] ?? {}, step, ours);
  if (ours.isOnline && isInSight && isGuessed && !showsEarly(ours)) yield 'shows the write later';
  const showing = frames.filter(({ rows }) => rows).map((frame) => shows(frame, step, ours));
  const isAccepted = ours.refusal === undefined;
  if (isAccepted && showing.some((isShown, at) => !isShown && showing[at - 1])) yield 'takes the write back';
}

function* faultsAtRest(view: string, repertoire: Repertoire, plain: Scene, ours: Scene): Iterable<string> {
  const shape = repertoire.shapesByView[view];
  const theirs = lastOf(plain, view);
  const { rows, error } = lastOf(ours, view);
  const isGap = !ours.isOnline && error === 'OFFLINE' && rows?.some(({ loud }) => loud === null);
  const isSpared = error === undefined && theirs.error === 'OFFLINE';
  if (error !== theirs.error && !isSpared && !isGap) yield `has the error ${error}, not ${theirs.error}`;
  if (rows === undefined) {
    if (theirs.rows !== undefined) yield 'has no rows';
    return;
  }
  const remaining = theirs.rows?.filter(({ rank }) => ours.known.has(rank)) ?? [];
  if (rows.length < remaining.length) yield 'has fewer rows';
  for (const { rank, votes, loud } of remaining) {
    const row = rows.find((row) => row.rank === rank);
    if (row && (row.votes < votes || (loud && !row.loud))) yield `has less of the row ${rank}`;
  }
  const { step } = ours;
  const isShouted = step.kind === 'own' && step.action === 'shout' && repertoire.keepsGuesses;
  if (isShouted && rows.some(({ rank, loud }) => rank === step.rank && loud === null)) yield 'lacks the guessed value';
  if (!ours.isOnline) return;
  const expected = knownRows(ours, shape).slice(0, shape === 'pages' ? rows.length : undefined);
  if (textOf(rows) !== textOf(expected)) yield `differs from the server's [${textOf(expected)}]`;
  if (rows.some(({ votes, loud }) => loud !== undefined && loud !== `${votes}!`))
    yield 'has an old value of the server';
}

export function* faultsOf(repertoire: Repertoire, plain: Scene, ours: Scene): Iterable<string> {
  const isQueued = plain.refusal === 'OFFLINE' && ours.refusal === undefined;
  if (ours.refusal !== plain.refusal && !isQueued) yield `the mutation ends with ${ours.refusal}, not ${plain.refusal}`;
  if (plain.logged.length === 0) yield* ours.logged;
  for (const view of ours.late.keys()) {
    const faults = new Set([
      ...faultsOfTypes(framesOf(ours, view)),
      ...(isSignIn(ours.step) ? faultsOfSignIn(view, ours) : faultsOnTheWay(view, plain, ours)),
      ...faultsAtRest(view, repertoire, plain, ours),
    ]);
    const frames = `\n  plain: ${describeFrames(plain, view)}\n  ours:  ${describeFrames(ours, view)}`;
    if (faults.size > 0) yield `${view} ${[...faults].join(', and ')}${frames}`;
  }
}
