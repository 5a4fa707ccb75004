// Captions for each stage of a request, from the command to the response.
import type { Scene } from '../playback/schedule.ts';
import type { Frame } from '../view-model/frame.ts';
import type { RequestRecord } from '../state/records.ts';
import {
  added,
  columnsPanel,
  dim,
  diskTimingPanel,
  errorLine,
  formatDefaults,
  httpPanel,
  largePanel,
  plain,
  transactionPanel,
  type Caption,
  type RequestContext,
} from './detail-panel.ts';
import {
  describeObject,
  formatLatency,
  formatStatusLine,
  isInteractive,
  keyOfRequest,
  requesterName,
  subjectOf,
} from './requests.ts';
import { rejectionCaption } from './rejections.ts';
import { kindOf, numberWord, pluralize } from './format.ts';
import { leaderOf, countVoters, describeVoters, quorumSize } from '../view-model/members.ts';
import { breakpointAt } from '../view-model/request-position.ts';
import { revisionOf } from '../state/entry-revisions.ts';
import { breakpointNames } from '../../events.ts';

/** A caption without a panel shows the HTTP request. */
export const requestCaptions: Partial<Record<Scene, (context: RequestContext) => Caption>> = {
  request: startCaption,
  auth: ({ request }) => ({
    headline: 'Authentication and authorization',
    description: `The API server identifies the user, \`${request.user ?? 'unknown'}\`, and checks the permission to ${request.verb} ${request.plural}.`,
  }),
  defaulted: ({ request }) => ({
    headline: 'Defaults and admission',
    description:
      'Omitted fields get default values. Admission plugins can then change or reject the object.',
    panel: defaultsPanel(request),
  }),
  validation: ({ request }) => ({
    headline: 'Validation',
    description: 'The API server checks that the object’s fields have allowed values.',
    panel: defaultsPanel(request),
  }),
  compare: ({ request }) => ({
    headline: 'Write only if the key is unchanged.',
    description:
      'The store compares and writes in one transaction. This is called compare-and-swap.',
    panel: transactionPanel(request),
  }),
  appended: (context) => ({ ...appendedText(context.frame), panel: diskTimingPanel(context) }),
  committed: (context) => ({ ...committedText(context), panel: diskTimingPanel(context) }),
  revision: appliedCaption,
  delivered: ({ frame }) => ({
    headline: 'Watches receive an event.',
    description: 'A watch delivers each matching change, in revision order.',
    panel: largePanel(
      ...frame.watchers.map(({ name, lastEvent }) =>
        lastEvent === '' ? dim(name) : plain(`${name}: ${lastEvent}`),
      ),
    ),
  }),
  response: ({ request }) => ({
    headline: `${formatStatusLine(request)} in ${formatLatency(request)}.`,
    description: 'The request is complete. Each change to a key is a dot in the store’s history.',
    panel: httpPanel(request, added(formatStatusLine(request))),
  }),
  unchanged: ({ request }) => ({
    headline: 'Nothing was written.',
    description:
      'The result equals the stored object, so there is no transaction and no new revision.',
    panel: httpPanel(request, added(formatStatusLine(request))),
  }),
  rejected: rejectionCaption,
  read: readCaption,
  held: heldCaption,
  disconnected: ({ request }) => ({
    headline: `${subjectOf(request)} disconnected.`,
    description: ['disk', 'followers'].includes(request.holds.at(-1)?.breakpoint ?? '')
      ? 'The write was already submitted to Raft, so it continues without the client.'
      : 'The request is canceled. Nothing was written.',
  }),
  'no leader': ({ request, frame }) => ({
    headline: `${subjectOf(request)} waits for a leader.`,
    description: `The request cannot continue until a quorum of ${numberWord(quorumSize(countVoters(frame.members)))} members elects a leader.`,
  }),
  'no quorum': (context) => ({
    headline: 'No quorum: the write must wait.',
    description: `The entry is not committed until more than half of the ${countVoters(context.frame.members)} members have it on disk.`,
    panel: diskTimingPanel(context),
  }),
  'connection lost': ({ request }) => ({
    headline: `${subjectOf(request)} gets no response.`,
    description: `The connection to ${request.member} closed. The client cannot tell whether the write was committed.`,
    panel: httpPanel(request, errorLine('connection closed')),
  }),
};

const defaultsPanel = ({ defaulted = [] }: RequestRecord) =>
  columnsPanel(formatDefaults(defaulted));

function describeWrite({ verb, plural, name, txn }: RequestRecord): string {
  if (verb === 'create' || txn?.expected === 0) return `creates a new ${kindOf(plural)}`;
  const target = name === '' ? plural : `the ${kindOf(plural)} ${name}`;
  return `${verb.startsWith('delete') ? 'deletes' : 'updates'} ${target}`;
}

function startCaption({ eventStore, request }: RequestContext): Caption {
  if (!isInteractive(request)) {
    const isStatus = /\/status(?:\?|$)/.test(request.path);
    return {
      headline: `A controller ${isStatus ? 'updates a status' : describeWrite(request)}.`,
      description: `The client is ${requesterName(request)}. Controllers use the same API as kubectl.`,
    };
  }
  const changes = revisionOf(eventStore, request)?.changes ?? [];
  const change = changes.find(({ key }) => key === request.txn?.key) ?? changes[0];
  // The summary of a workload starts with its replicas (see value-summary.ts).
  const replicas = request.verb === 'create' && /^\d+ × [^,]*/.exec(change?.summary ?? '')?.[0];
  return {
    headline: `${subjectOf(request)} ${replicas ? `requests ${replicas}` : describeWrite(request)}.`,
    description: 'The client sends an HTTP request to the API server.',
  };
}

const appendedText = ({ members }: Frame): Caption =>
  members.length > 1
    ? {
        headline: 'The leader replicates the write.',
        description: `${leaderOf(members)?.name ?? 'The leader'} appends an entry to its Raft log and sends it to the followers.`,
      }
    : {
        headline: 'The write is added to the log.',
        description: 'The entry is saved to disk before it is applied.',
      };

function committedText({ frame }: RequestContext): Caption {
  const count = countVoters(frame.members);
  if (count <= 1)
    return {
      headline: 'Committed: the entry is on disk.',
      description: 'A single member is its own quorum. A cluster of three tolerates one failure.',
    };
  const spare = count - quorumSize(count);
  const tolerance =
    spare === 0
      ? 'If either voter fails, writes stop.'
      : `A cluster of ${numberWord(count)} tolerates the failure of ${numberWord(spare)} member${spare === 1 ? '' : 's'}.`;
  return {
    headline: `Committed when ${quorumSize(count)} of ${describeVoters(frame.members)} had it.`,
    description: `The leader waits for a quorum (a majority) to have the entry on disk, and for no others. ${tolerance}`,
  };
}

function appliedCaption({ eventStore, request }: RequestContext): Caption {
  const key = request.txn?.key ?? '';
  const revision = revisionOf(eventStore, request)?.revision;
  if (revision === undefined)
    return {
      headline: 'The entry is applied.',
      description: 'A write changes no key if its comparison fails or an alarm blocks it.',
    };
  const state = eventStore.changeOf(key, revision);
  const lines = [plain(key)];
  if (state?.isDeleted) lines.push(errorLine('deleted'));
  else if (state) lines.push(dim(`mod_revision ${revision}, version ${state.version}`));
  return {
    headline: `Applied as revision ${revision}.`,
    description: 'The store has applied the write. Each change gets the next revision.',
    panel: largePanel(...lines),
  };
}

function readCaption({ request }: RequestContext): Caption {
  const { verb, plural, name, path, response } = request;
  if (verb === 'watch')
    return (response?.code ?? 0) >= 400
      ? {
          headline: `${subjectOf(request)} asks to watch ${plural}.`,
          description: 'A watch can name a resourceVersion to receive the changes after it.',
        }
      : {
          headline: `${subjectOf(request)} watches ${plural}.`,
          description: 'The request stays open, and the API server sends an event for each change.',
        };
  const revision = /^\/at\/(\d+)\//.exec(path)?.[1];
  let description = 'A read adds no log entry and creates no revision.';
  if (revision !== undefined)
    description = `The value comes from the store’s history, as of revision ${revision}.`;
  else if (verb === 'list' && name === '')
    description = `A list is a range read of the keys under \`${keyOfRequest(request)}\`. It creates no revision.`;
  return { headline: `${subjectOf(request)} reads ${describeObject(request)}.`, description };
}

function heldCaption(context: RequestContext): Caption {
  const { request } = context;
  const breakpoint = request.holds.at(-1)?.breakpoint ?? 'admission';
  const panels = {
    admission: largePanel(
      plain(`${request.method} ${request.path.split('?')[0] ?? ''}`),
      dim('the request as sent, before admission'),
    ),
    transaction: request.defaulted ? defaultsPanel(request) : transactionPanel(request),
    disk: transactionPanel(request),
    followers: diskTimingPanel(context),
  };
  // Other writes overtake one that is paused before the Raft log.
  const blocksOthers = breakpoint === 'disk' || breakpoint === 'followers';
  return {
    headline: `Held before ${breakpointNames[breakpoint]}.`,
    description: `${requesterName(request)} is waiting. The write resumes after five minutes at most. ${blocksOthers ? describeQueue(context) : 'Other writes are not blocked.'}`,
    panel: panels[breakpoint],
  };
}

function describeQueue({ eventStore, request, frame: { realTime } }: RequestContext): string {
  const isQueued = (other: RequestRecord): boolean => {
    const { txn, response, endedAt, member } = other;
    if (txn === undefined || txn.at <= (request.txn?.at ?? request.at) || txn.at > realTime)
      return false;
    if ((response?.at ?? endedAt ?? Infinity) <= realTime) return false;
    // The transaction is reported before this breakpoint, but submitted only after the release.
    if (breakpointAt(eventStore, other, realTime) === 'transaction') return false;
    // A member that was killed reports no end of its requests.
    const states = eventStore.members.get(member)?.states ?? [];
    return !states.some(({ state, at }) => state === 'down' && txn.at <= at && at <= realTime);
  };
  const waiting = [...eventStore.requests.values()].filter(isQueued).length;
  return waiting === 0
    ? 'Any later write has to wait for it.'
    : `${pluralize(waiting, 'later write queues', 'later writes queue')} behind it.`;
}
