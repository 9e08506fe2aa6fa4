/** Steps in plain words. */
import { collectionOf } from '../model/journal.ts';
import type { Action, Actor, Browsing, Edit, Hardship, Step, StorageAction, Values } from './steps.ts';

const who = ({ user, server }: Actor): string => (server ? `${user} at ${server}` : `${user}'s device`);
const listed = (values: Values): string =>
  Object.entries(values)
    .map(([field, value]) => `${field} "${value}"`)
    .join(', ');

function editInWords(edit: Edit): string {
  switch (edit.kind) {
    case 'upsert':
    case 'update':
      return `${edit.kind}s ${edit.document} with ${listed(edit.values)}`;
    case 'save':
      return `upserts ${edit.document} with ${listed(edit.values)}, by a custom mutation (${edit.through})`;
    case 'amend':
      return `updates ${edit.document} with ${listed(edit.values)}, by a shared mutation that skips a missing row`;
    case 'add':
    case 'discard':
      return `${edit.kind}s the tag ${edit.tag} of ${edit.document}`;
    case 'increment':
      return `adds ${edit.amount} to the visits of ${edit.document}`;
    case 'visit':
      return `adds ${edit.amount} to the visits of ${edit.document}, by a custom mutation`;
    case 'invalid':
      return `adds ${edit.amount} to the visits of ${edit.document}, in a mutation that beforeCommit refuses`;
    case 'clear':
      return `removes the field ${edit.field} of ${edit.document}`;
    case 'remove':
    case 'erase':
      return `${edit.kind}s ${edit.document}`;
    case 'update by filter':
      return `updates ${edit.documents.join(' and ')} by a filter, with ${listed(edit.values)}`;
    case 'remove by filter':
      return `removes ${edit.documents.join(' and ')} by a filter`;
  }
}

function hardshipInWords(action: Hardship): string {
  switch (action.kind) {
    case 'crawl':
      return `${action.device}'s line has 32 kbit/s, 400 ms of delay and a cut each minute from now on`;
    case 'dead spot':
      return `${action.device} enters a dead spot of ${action.seconds} s`;
    case 'proxy':
      return `${action.device}'s proxy ${action.proxy}`;
    case 'firewall':
      return `${action.device}'s firewall answers write ${action.write} with ${action.answer}`;
    case 'cancel':
      return `${action.device} cancels the ${action.place === 0 ? 'oldest' : 'newest'} unsent write`;
    case 'install':
      return `${action.device} begins with an empty storage, ${action.hasStreams ? 'with' : 'without'} streams`;
    case 'shelves':
      return `${action.device} syncs ${action.count} shelves of leaflets`;
    case 'load':
      return `${action.device}'s load ${action.until}`;
    case 'publish':
      return `the admin publishes edition ${action.edition} of the leaflets`;
    case 'role':
      return `${action.device} gains or loses the role billing`;
    case 'new replica':
      return `${action.device} moves to a new replica`;
    case 'release':
      return `the servers restart in turn, with or again without ${action.change}`;
  }
}

function browsingInWords(action: Browsing): string {
  switch (action.kind) {
    case 'autoSync':
      return `${action.device}'s device has only autoSync, with ${action.budget}`;
    case 'verdicts':
      return `${action.device}'s mutations wait for the server's verdict`;
    case 'open':
      return `${action.device} opens ${action.page === 'row' ? 'the page of' : 'the list with'} ${action.document}`;
    case 'leave':
      return `${action.device} leaves the page`;
    case 'form':
      return `${action.device} opens a form, which calls basedOn()`;
  }
}

function storageInWords(action: StorageAction): string {
  switch (action.kind) {
    case 'storage fails': {
      const { device, fault, reach, onset } = action;
      return `${device}'s storage ${fault} for ${reach}${onset === 'now' ? '' : ', from the start of a new page'}`;
    }
    case 'storage heals':
      return `${action.device}'s storage heals`;
    case 'storage check':
      return `${action.device}'s network works, so a new write and all watches must get their answers`;
    case 'lost answer':
      return `${action.device} will lose the first answer to write ${action.write}`;
  }
}

function actionInWords(action: Action): string {
  switch (action.kind) {
    case 'write': {
      const kill = action.killAfterMilliseconds;
      return `${who(action.by)} ${editInWords(action.edit)}${kill === undefined ? '' : `, and dies after ${kill} ms`}`;
    }
    case 'undo':
      return `${who(action.by)} undoes write ${action.write}, or its last undo`;
    case 'read':
      return `${who(action.by)} reads the history of ${action.document}`;
    case 'line':
      return `the line of ${action.of} ${action.state}`;
    case 'server':
      return `${action.server} ${action.event}`;
    case 'tab':
      return `${action.device} ${action.event}`;
    case 'route':
      return `${action.device}'s new connections lead to ${action.to.join(' and ')}`;
    case 'clock':
      return `${action.device}'s clock is set ${action.hoursAhead === 0 ? 'right' : `${action.hoursAhead} h ahead`}`;
    case 'scope':
      return `${action.device} adds or evicts the scope "${action.scope}" of replies`;
    case 'scroll':
      return `${action.device} scrolls past the window`;
    case 'dismiss':
      return `${action.device} dismisses the refused writes`;
    case 'deploy':
      return 'the servers restart in turn, with a migrate that trims titles';
    case 'migrate':
      return 'the admin migrates the stored documents';
    case 'edit out':
      return 'dee writes a marked value into a memo, and edits it out';
    case 'remove field':
      return 'the servers restart in turn, without the field resetCode';
    case 'pry':
      return `${who(action.by)} asks for former values, and for whole documents`;
    case 'backup':
      return 'the admin backs up the hub';
    case 'restore':
      return 'the admin restores the hub, and the spoke accepts the loss';
    case 'autoSync':
    case 'verdicts':
    case 'open':
    case 'leave':
    case 'form':
      return browsingInWords(action);
    case 'storage fails':
    case 'storage heals':
    case 'storage check':
    case 'lost answer':
      return storageInWords(action);
    default:
      return hardshipInWords(action);
  }
}

export const inWords = (step: Step): string =>
  `${step.number}. ${actionInWords(step)}${step.pauseMilliseconds > 0 ? `; ${step.pauseMilliseconds} ms pass` : ''}`;

/** Under these names, a run counts the steps that took effect. */
export function kindsOf(action: Action): readonly string[] {
  if (action.kind === 'line') return [`line ${action.state}`];
  if (action.kind === 'server') return [`server ${action.event}`];
  if (action.kind === 'tab') return [`device ${action.event}`];
  if (action.kind === 'scope') return [`scope ${action.scope}`];
  if (action.kind === 'proxy') return [`proxy ${action.proxy}`];
  if (action.kind === 'load') return [`load ${action.until}`];
  if (action.kind === 'release') return [`deploy of ${action.change}`];
  if (action.kind === 'autoSync') return [`autoSync with ${action.budget}`];
  if (action.kind === 'storage fails') return [`storage ${action.fault}`];
  if (!('by' in action)) return [action.kind];
  const way = action.by.server ? 'over HTTP' : 'on a device';
  if (action.kind !== 'write') return [`${action.kind} ${way}`];
  const { edit } = action;
  const kinds = [`${edit.kind} ${way}`];
  if ('values' in edit && edit.values.photo) kinds.push(`file ${way}`);
  if ('document' in edit && collectionOf(edit.document) === 'posts') kinds.push('change of membership');
  return kinds;
}
