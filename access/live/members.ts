/**
 * Lets users with different rights share one live query. The query runs with the rights of one principal, the host.
 * Another user is a member for as long as they see the same as the host, in the list and in each of the query's reads
 * (A8).
 *
 * Before anybody gets the outcome of a transaction, an execution or an error, all members are tested. Those who would
 * get another outcome than the host leave, and those with equal test results leave together.
 */
import type { Watched } from '../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Audience } from '../audiences/audience.ts';
import type { Audiences } from '../audiences/audiences.ts';
import type { Router } from '../audiences/router.ts';
import type { Crowd, Follower, Interest, Viewer } from '../audiences/viewers.ts';
import type { Rights } from '../rights.ts';
import type { Found } from './recording-reader.ts';
import { SharedRead } from './shared-read.ts';

/** Keeps the viewers of one subscription live, in the collections that its query reads. */
export class Member implements Follower, Disposable {
  readonly rights: Rights;
  /** Undefined while the query runs with the member's own rights. */
  among: Members | undefined;
  readonly #router: Router;
  #viewers: readonly Viewer[] = [];

  constructor(router: Router, rights: Rights) {
    this.#router = router;
    this.rights = rights;
  }

  viewerIn(collection: string): Viewer {
    for (const viewer of this.#viewers) if (viewer.crowd.form.collection === collection) return viewer;
    const viewer = this.#router.follow(this.rights, collection, this);
    this.#viewers = this.#viewers.concat(viewer);
    return viewer;
  }

  interestsIn(crowd: Crowd): Iterable<Interest> {
    return this.among?.interestsIn(crowd) ?? [];
  }

  /** The member's grants have changed. */
  notify(): void {
    this.among?.wake();
  }

  fail(error: Error): void {
    this.among?.fail(error);
  }

  [Symbol.dispose](): void {
    this.among?.remove(this);
    for (const viewer of this.#viewers) this.#router.unfollow(viewer, this);
    this.#viewers = [];
  }
}

/** Returns '' for a member who answers as the host does, and equal texts for members who answer alike. */
export type Test = (member: Member) => string;

/** Members who leave together. */
export interface Parting {
  readonly members: readonly [Member, ...Member[]];
  /** The reads that the present transaction outdates for them. */
  readonly outdated: ReadonlySet<SharedRead>;
  /** The reads that the transaction leaves current for them, whatever it does for the host. */
  readonly spared: ReadonlySet<SharedRead>;
}

/** What the present transaction does to a held read. */
interface Judgement {
  readonly wasCurrent: boolean;
  readonly concerns: ((viewer: Viewer) => boolean)[];
}

type ReadsByCollection = ReadonlyMap<string, readonly SharedRead[]>;

const allMatches: Found = { documents: [], count: 0, dependsOn: 'each' };

export class Members implements Disposable {
  readonly #router: Router;
  readonly #host: Member;
  readonly #query: Follower;
  /** Stands for the list in questions. Nobody holds it. */
  readonly #list: SharedRead;
  readonly #listInterest: Interest;
  readonly #members = new Set<Member>();
  readonly #judged = new Map<SharedRead, Judgement>();
  /** For colleagues who join in a row: the held reads, and their tests by version. */
  #held: { readonly byCollection: ReadsByCollection; readonly tests: WeakMap<Audiences, readonly Test[]> } | undefined;
  /** The version at which all members saw the same list. */
  #listVersion: number;
  #hearsOfList = false;

  /** @param query holds the reads. Once it is notified, it must call `part` */
  constructor(router: Router, rights: Rights, { collection, filter }: Watched, query: Follower) {
    this.#router = router;
    this.#query = query;
    this.#host = new Member(router, rights);
    this.#host.among = this;
    const read = { key: '', isUnlimited: false, collection, filter, found: allMatches };
    this.#list = new SharedRead(read, this.#host.viewerIn(collection).crowd);
    const wake = () => this.wake();
    this.#listInterest = { collection, filter: this.#list.filter, take: wake, loseTrack: wake };
    this.#listVersion = router.version;
  }

  get size(): number {
    return this.#members.size;
  }

  /** Whether the member sees the same at present. @param reads all that the query holds */
  areLike(member: Member, reads: Iterable<SharedRead>): boolean {
    const { present } = this.#router;
    this.#held ??= { byCollection: byCollection(reads), tests: new WeakMap() };
    const tests = this.#held.tests.get(present) ?? [this.#ofList(), ...this.#ofGroups(this.#held.byCollection)];
    this.#held.tests.set(present, tests);
    return tests.every((test) => test(member) === '');
  }

  /** Called when the query holds other reads. */
  forgetReads(): void {
    this.#held = undefined;
  }

  add(member: Member): void {
    member.among?.remove(member);
    member.among = this;
    this.#members.add(member);
    if (this.#hasOwnRules(member)) this.#hearOfList(true);
  }

  remove(member: Member): void {
    member.among = undefined;
    this.#members.delete(member);
    if (this.#members.size === 0) this.#hearOfList(false);
  }

  wake(): void {
    this.#router.wake(this.#query);
  }

  fail(error: Error): void {
    this.#query.fail(error);
  }

  *interestsIn(crowd: Crowd): Generator<Interest> {
    if (crowd === this.#list.crowd) yield this.#listInterest;
    yield* this.#query.interestsIn(crowd);
  }

  /** Called for each change that may outdate a held read, before it does so for the host. */
  judge(read: SharedRead, wasCurrent: boolean, isConcerned: (viewer: Viewer) => boolean): void {
    if (this.#members.size === 0) return;
    this.#judged.getOrInsertComputed(read, () => ({ wasCurrent, concerns: [] })).concerns.push(isConcerned);
    this.wake();
  }

  /** Whether members would find the same at present. */
  ofReads(reads: Iterable<SharedRead>): Test[] {
    return this.#ofGroups(byCollection(reads));
  }

  /** Whether members would have found the same at an earlier version. */
  ofFormerRead({ collection }: SharedRead, version: number): Test {
    const host = this.#host.viewerIn(collection);
    return (member) => (host.wasLike(member.viewerIn(collection), version) ? '' : 'unknown');
  }

  /**
   * Tests whether members would get the same removal reasons as the host.
   * @param statesOf returns all document states on which the reasons depend
   */
  ofRemovals(statesOf: () => readonly StoredDocument[]): Test {
    const { crowd, collection } = this.#list;
    const audienceOf = (state: StoredDocument) => this.#router.present.of(crowd, crowd.form.visible, state);
    return this.#asking(collection, () => statesOf().map(audienceOf));
  }

  /** Whether members have the same rules for the list, once their grants are put in. */
  ofRules(): Test {
    return this.#asking(this.#list.collection, () => undefined);
  }

  /** Removes the members for whom the present transaction does something else, or who fail one of the tests. */
  part(tests: readonly Test[]): readonly Parting[] {
    const isNewVersion = this.#listVersion !== this.#router.version;
    const all = [...tests, ...Array.from(this.#judged, ([read, judgement]) => this.#ofJudgement(read, judgement))];
    if (isNewVersion) all.push(this.#ofList());
    const partings = this.#unlike(all).map((members) => this.#partingOf(members));
    for (const { members } of partings) for (const member of members) this.remove(member);
    this.#judged.clear();
    this.#listVersion = this.#router.version;
    if (isNewVersion) this.#hearOfList(this.#hasAnyOwnRules());
    return partings;
  }

  [Symbol.dispose](): void {
    for (const member of this.#members) this.remove(member);
    this.#host[Symbol.dispose]();
  }

  #unlike(tests: readonly Test[]): Parting['members'][] {
    const byAnswers = new Map<string, [Member, ...Member[]]>();
    if (tests.length === 0) return [];
    for (const member of this.#members) {
      if (tests.every((test) => test(member) === '')) continue;
      const answers = tests.map((test) => test(member)).join();
      const alike = byAnswers.get(answers);
      if (alike === undefined) byAnswers.set(answers, [member]);
      else alike.push(member);
    }
    return [...byAnswers.values()];
  }

  #partingOf(members: Parting['members']): Parting {
    const outdated = new Set<SharedRead>();
    const spared = new Set<SharedRead>();
    for (const [read, judgement] of this.#judged) {
      if (isOutdated(judgement, members[0].viewerIn(read.collection))) outdated.add(read);
      else if (judgement.wasCurrent) spared.add(read);
    }
    return { members, outdated, spared };
  }

  #ofJudgement({ collection }: SharedRead, judgement: Judgement): Test {
    const forHost = isOutdated(judgement, this.#host.viewerIn(collection));
    return (member) => (isOutdated(judgement, member.viewerIn(collection)) === forHost ? '' : 'otherwise');
  }

  #ofGroups(groups: ReadsByCollection): Test[] {
    return Array.from(groups, ([collection, reads]) => this.#asking(collection, () => this.#questionsOf(reads)));
  }

  #ofList(): Test {
    return this.#asking(this.#list.collection, () => this.#list.questionsAt(this.#router.present));
  }

  #questionsOf(reads: Iterable<SharedRead>): readonly Audience[] | undefined {
    const all = new Set<Audience>();
    for (const read of reads) {
      const questions = read.questionsAt(this.#router.present);
      if (questions === undefined) return undefined;
      for (const audience of questions) all.add(audience);
    }
    return [...all];
  }

  /**
   * Tests whether a member is in the same audiences as the host.
   * @param questionsOf returns these audiences, or undefined if there are too many. It is called only for a member
   * whose rules differ from the host's
   */
  #asking(collection: string, questionsOf: () => readonly Audience[] | undefined): Test {
    const host = this.#host.viewerIn(collection);
    let asked: { readonly questions: readonly Audience[] | undefined; readonly answers: string } | undefined;
    return (member) => {
      const viewer = member.viewerIn(collection);
      if (viewer.crowd !== host.crowd) return viewer.crowd.name + viewer.signature;
      if (viewer.signature === host.signature) return '';
      if (asked === undefined) {
        const questions = questionsOf();
        asked = { questions, answers: answersOf(host, questions) };
      }
      const answers = answersOf(viewer, asked.questions);
      return answers === asked.answers ? '' : answers;
    };
  }

  #hasOwnRules(member: Member): boolean {
    const { collection } = this.#list;
    return member.viewerIn(collection).signature !== this.#host.viewerIn(collection).signature;
  }

  #hasAnyOwnRules(): boolean {
    for (const member of this.#members) if (this.#hasOwnRules(member)) return true;
    return false;
  }

  /** Members with the host's rules differ only after a change of grants, so the writes of other teams pass them by. */
  #hearOfList(isNeeded: boolean): void {
    if (isNeeded === this.#hearsOfList) return;
    this.#hearsOfList = isNeeded;
    const { crowd, collection, filter } = this.#list;
    if (isNeeded) crowd.interests.add(this.#listInterest, collection, filter);
    else crowd.interests.delete(this.#listInterest, collection);
  }
}

function byCollection(reads: Iterable<SharedRead>): ReadsByCollection {
  const limited = [...new Set(reads)].filter(({ read }) => !read.isUnlimited);
  return Map.groupBy(limited, ({ collection }) => collection);
}

const isOutdated = ({ concerns }: Judgement, viewer: Viewer): boolean =>
  concerns.some((isConcerned) => isConcerned(viewer));

function answersOf(viewer: Viewer, questions: readonly Audience[] | undefined): string {
  if (questions === undefined) return viewer.signature;
  let answers = '';
  for (const audience of questions) answers += audience.has(viewer) ? '+' : '-';
  return answers;
}
