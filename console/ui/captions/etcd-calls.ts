// Captions for a call to the etcd API. Its way through the Raft log is that of any other write.
import { revisionOf } from '../state/entry-revisions.ts';
import type { RequestRecord } from '../state/records.ts';
import {
  errorLine,
  httpPanel,
  largePanel,
  plain,
  type Caption,
  type RequestContext,
} from './detail-panel.ts';
import { requestCaptions } from './request-events.ts';
import { isWrite, subjectOf } from './requests.ts';

const maxListedKeys = 3;

export const etcdCallCaptions: typeof requestCaptions = {
  ...requestCaptions,
  request: ({ request }) => ({
    headline: `${subjectOf(request)} ${describeWrite(request)}.`,
    description: `The call goes straight to the store on ${request.member}. No API server checks it.`,
  }),
  revision: appliedCaption,
  read: readCaption,
  rejected: ({ request }) => ({
    headline: `${request.member} returns an error.`,
    description:
      request.response?.code === 503
        ? 'A write or a linearizable read needs a leader that reaches a quorum.'
        : 'The store has rejected the call, and is unchanged.',
    panel: httpPanel(request, errorLine(request.response?.message ?? '')),
  }),
  disconnected: ({ request }) => ({
    headline: `${subjectOf(request)} stops waiting.`,
    description: isWrite(request)
      ? 'The client cannot tell whether the write will be committed.'
      : `${request.member} has not responded. A linearizable read needs a quorum.`,
  }),
};

const describeKeys = ({ name, etcdCall }: RequestRecord): string =>
  etcdCall?.isRange === true ? 'a range of keys' : name;

function describeWrite(request: RequestRecord): string {
  if (request.path.endsWith('/Txn')) return 'runs a transaction';
  return `${request.verb === 'delete' ? 'deletes' : 'writes'} ${describeKeys(request)}`;
}

/** A transaction can write other keys than its first, and a call can turn out to change none. */
function appliedCaption({ eventStore, request }: RequestContext): Caption {
  const { revision = 0, changes = [] } = revisionOf(eventStore, request) ?? {};
  if (changes.length === 0)
    return {
      headline: 'Applied, without a change.',
      description: 'The entry has changed no key, so the revision stays the same.',
    };
  return {
    headline: `Applied as revision ${revision}.`,
    description: 'The store has applied the write. All of its changes share one revision.',
    panel: largePanel(
      ...changes.slice(0, maxListedKeys).map(({ type, key }) => plain(`${type} ${key}`)),
    ),
  };
}

function readCaption({ request }: RequestContext): Caption {
  const { verb, member, etcdCall } = request;
  const keys = describeKeys(request);
  if (verb === 'watch')
    return {
      headline: `${subjectOf(request)} watches ${keys}.`,
      description: `The call stays open, and ${member} sends each change when it has applied it.`,
    };
  return {
    headline: `${subjectOf(request)} reads ${keys}.`,
    description:
      etcdCall?.isSerializable === true
        ? `The read is serializable: ${member} answers from its own copy, which can be stale.`
        : `The read is linearizable: ${member} answers once a quorum has confirmed what is committed.`,
  };
}
