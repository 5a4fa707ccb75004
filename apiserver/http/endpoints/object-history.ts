// Serves an object's history as JSON lines to users who can read the object, for example
// /inspect/v1/changes?of=/api/v1/namespaces/default/pods/web. The first line has the oldest
// retained revision and the object at that revision. Each change follows, oldest first, with its
// author if this server knows it.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { requireAuthorized } from '../../auth/authorization/impersonation.ts';
import { ApiError, badRequest, noSuchResource, gone } from '../../apimachinery/api-error.ts';
import type { Resource } from '../../kinds/resource.ts';
import type { ApiDeps } from '../../api-deps.ts';
import type { Timeline } from '../../storage/revision-timeline.ts';
import { mapStoreErrors } from '../../storage/store-errors.ts';
import type { KeyValue } from '../../../store/index.ts';
import type { RequestContext, Output, Reply } from '../request-context.ts';
import { checkResourceScope } from './resource-routes.ts';
import { parseRequestInfo, type ResourceInfo } from '../filters/request-info.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';
import { jsonReply } from '../response/json-body.ts';
import { replayKey } from './replay-key.ts';

export interface ObjectHistoryDeps {
  readonly deps: ApiDeps;
  readonly authorizer: Authorizer;
  readonly timeline: Timeline;
}

/** The queue of the store's watch, and the copies of one large object while it is formatted. */
const historyBytes = 4 * 2 ** 20;

interface ObjectLocation {
  readonly resource: Resource;
  readonly key: string;
}

export async function objectHistoryReply(
  context: RequestContext,
  historyDeps: ObjectHistoryDeps,
): Promise<Reply> {
  const path = context.query.get('of') ?? '';
  const info = parseRequestInfo('GET', path, '');
  if (info.type === 'path' || info.name === '' || info.subresource !== '')
    throw badRequest(`of must be the path of an object, not ${JSON.stringify(path)}`);
  await requireAuthorized(historyDeps.authorizer, {
    user: context.user,
    verb: 'get',
    resource: info,
    path,
  });
  const { deps } = historyDeps;
  const location = locateObject(deps, info);
  await context.hold.reserve(historyBytes);
  const { revision, compactRevision } = await mapStoreErrors(deps.store.status());
  const oldestRevision = Math.max(1, compactRevision);
  const { kvs } = await mapStoreErrors(
    deps.store.range({ key: encodeUtf8(location.key), revision: oldestRevision }),
  );
  const history = { location, revision, oldestRevision, oldestValue: kvs[0] };
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/json',
    writeBody: (output) => {
      void streamHistory(historyDeps, history, output);
    },
  };
}

function locateObject({ resources, layout }: ApiDeps, info: ResourceInfo): ObjectLocation {
  const { group, version, plural, namespace, name } = info;
  const resource = resources.find(group, version, plural);
  if (resource === undefined || resource.virtual) throw noSuchResource();
  checkResourceScope(resource, info);
  return { resource, key: layout.key(resource, namespace, name) };
}

interface History {
  readonly location: ObjectLocation;
  readonly revision: number;
  readonly oldestRevision: number;
  readonly oldestValue: KeyValue | undefined;
}

async function streamHistory(
  { deps, timeline }: ObjectHistoryDeps,
  { location, revision, oldestRevision, oldestValue }: History,
  output: Output,
): Promise<void> {
  const cache = deps.caches.for(location.resource);
  const stop = new AbortController();
  output.onClose(() => {
    stop.abort();
  });
  const write = async (line: object, kv?: KeyValue): Promise<void> => {
    await yieldBeforeItem(kv?.value.length);
    const object = kv && decodeUtf8(cache.entry(location.key, kv.modRevision, kv.value).bytes);
    const fields = JSON.stringify(line);
    const json = object === undefined ? fields : `${fields.slice(0, -1)},"object":${object}}`;
    if (!output.write(encodeUtf8(`${json}\n`))) await output.drained();
  };
  try {
    await write({ revision, oldest: oldestRevision }, oldestValue);
    const key = encodeUtf8(location.key);
    const range = { after: oldestRevision, until: revision };
    for await (const batch of replayKey(deps.store, key, range, stop.signal)) {
      for (const { type, kv } of batch.events) {
        const author = timeline.authorOf(batch.revision);
        const atMs = author?.atMs ?? timeline.timeOf(batch.revision);
        const at = atMs === undefined ? undefined : new Date(atMs).toISOString();
        const user = author?.user;
        await write({ type, revision: batch.revision, user, at }, type === 'put' ? kv : undefined);
      }
    }
    await write({ ended: true });
  } catch (error) {
    // Compaction or a store failure interrupted the history. The missing `ended` line tells the
    // client that it is incomplete.
    if (error instanceof ApiError)
      output.write(encodeUtf8(`${JSON.stringify({ failure: error.message })}\n`));
  } finally {
    output.end();
  }
}

// Serves /inspect/v1/moment: the range of retained revisions and, with ?time=2026-01-02T03:04:05Z,
// the revision at that time.

export async function revisionAtTimeReply(
  context: RequestContext,
  { deps, timeline }: ObjectHistoryDeps,
): Promise<Reply> {
  const { revision, compactRevision } = await mapStoreErrors(deps.store.status());
  const oldest = Math.max(1, compactRevision);
  const range = { revision, oldest, oldestTime: toIsoString(timeline.timeOf(oldest)) };
  const time = context.query.get('time');
  if (time === null) return jsonReply(context, range);
  const timeMs = Date.parse(time);
  if (Number.isNaN(timeMs)) throw badRequest(`invalid time ${JSON.stringify(time)}`);
  const revisionAtTime = timeline.revisionAt(timeMs);
  if (revisionAtTime === undefined)
    throw gone(
      `this server has recorded times only since ${toIsoString(timeline.beginMs) ?? 'now'}: specify a revision instead, ${oldest} or later`,
    );
  if (revisionAtTime < oldest)
    throw gone(`the history at that time has been compacted: the oldest revision is ${oldest}`);
  return jsonReply(context, { ...range, then: revisionAtTime });
}

const toIsoString = (timeMs: number | undefined): string | undefined =>
  timeMs === undefined ? undefined : new Date(timeMs).toISOString();
