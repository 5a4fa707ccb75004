// Copies the requests and writes of a cluster, so that a report can be made after it has stopped.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.ts';
import type { Author } from '../../apiserver/storage/revision-timeline.ts';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import type { KeyValueStore } from '../../store/index.ts';
import type { ResourceOfKey } from '../viewer-permissions.ts';
import { rangeOf, readHistory, typeOfChange } from '../stored-value.ts';
import type { HoldPurpose } from './report-types.ts';

export interface RecordedWrite {
  readonly key: string;
  readonly revision: number;
  readonly type: 'created' | 'updated' | 'deleted';
  readonly resource: NonNullable<ReturnType<ResourceOfKey>>;
  readonly author: Author | undefined;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

export const nameOf = ({ key }: RecordedWrite): string => key.slice(key.lastIndexOf('/') + 1);

/** It holds the values of Secrets, and must reach a file or a page only through `buildReport`. */
export interface Recording {
  readonly requests: readonly RequestRecord[];
  readonly writes: readonly RecordedWrite[];
  /** Each version of each Secret that the store still has, oldest first. */
  readonly secrets: readonly Uint8Array[];
  readonly isLogFull: boolean;
  /** The name under which the report shows an injected hold. */
  readonly holdPurpose?: HoldPurpose | undefined;
  readonly omissions: readonly string[];
}

export interface RecordingSource {
  readonly store: KeyValueStore;
  readonly keyRoot: string;
  readonly resourceOf: ResourceOfKey;
  readonly authorOf: (revision: number) => Author | undefined;
  readonly requests: readonly RequestRecord[];
  /** The revision and the ID of the last request before the recorded period. */
  readonly start: { readonly revision: number; readonly lastId: number };
}

const maxRevisions = 10_000;

export async function record(source: RecordingSource): Promise<Recording> {
  const { store, keyRoot, requests, start } = source;
  const { compactRevision, revision: last } = await store.status();
  const oldest = Math.max(compactRevision, 1);
  const first = Math.max(start.revision + 1, oldest, last - maxRevisions + 1);
  const writes: RecordedWrite[] = [];
  const keys = { ...rangeOf(`${keyRoot}/`), prevKv: true } as const;
  for await (const events of readHistory(store, keys, first, last))
    for (const event of events) {
      const { type, kv, prevKv } = event;
      const key = decodeUtf8(kv.key);
      const resource = source.resourceOf(key);
      if (resource === undefined) continue;
      writes.push({
        key,
        revision: kv.modRevision,
        type: typeOfChange(event),
        resource,
        author: source.authorOf(kv.modRevision),
        before: prevKv?.value,
        after: type === 'put' ? kv.value : undefined,
      });
    }
  const secretKeys = rangeOf(`${keyRoot}/secrets/`);
  const current = (await store.range(secretKeys)).kvs.map(({ value }) => value);
  const secrets: Uint8Array[] = [];
  for await (const events of readHistory(store, { ...secretKeys, prevKv: true }, oldest, last))
    for (const { prevKv } of events) if (prevKv) secrets.push(prevKv.value);
  secrets.push(...current);

  const received = (requests.at(-1)?.id ?? 0) - start.lastId;
  const dropped = received - requests.filter(({ id }) => id > start.lastId).length;
  const omissions = [
    ...(dropped > 0 ? [`The log is full, and lacks the first ${dropped} requests.`] : []),
    ...(first > start.revision + 1 ? [`Changes before revision ${first} are left out.`] : []),
  ];
  return { requests, writes, secrets, isLogFull: dropped > 0, omissions };
}
