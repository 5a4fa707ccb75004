// Converts store results to KV protobuf responses.
import type { KeyValue, OpResult, RangeResult, Revision, TxnResult, WatchEvent } from '../../kv.ts';
import type { PartialMessage } from '../codec.ts';
import { enums } from '../messages.ts';
import type * as wire from '../messages.ts';

export function toWireKeyValue(kv: KeyValue): wire.KeyValue {
  return {
    key: kv.key,
    create_revision: kv.createRevision,
    mod_revision: kv.modRevision,
    version: kv.version,
    value: kv.value,
    lease: kv.lease,
  };
}

export function toWireEvent({
  type,
  kv,
  prevKv,
}: WatchEvent): PartialMessage<wire.Messages['mvccpb.Event']> {
  return {
    type: type === 'put' ? enums.EventType.PUT : enums.EventType.DELETE,
    kv: toWireKeyValue(kv),
    ...(prevKv && { prev_kv: toWireKeyValue(prevKv) }),
  };
}

type Header = PartialMessage<wire.ResponseHeader>;

export function toRangeResponse(
  header: Header,
  { kvs, more, count }: RangeResult,
): PartialMessage<wire.RangeResponse> {
  return { header, kvs: kvs.map(toWireKeyValue), more, count };
}

export function toPutResponse(
  header: Header,
  { prevKv }: OpResult & { type: 'put' },
): PartialMessage<wire.PutResponse> {
  return prevKv ? { header, prev_kv: toWireKeyValue(prevKv) } : { header };
}

export function toDeleteResponse(
  header: Header,
  { deleted, prevKvs }: OpResult & { type: 'delete' },
): PartialMessage<wire.DeleteRangeResponse> {
  return { header, deleted, prev_kvs: prevKvs.map(toWireKeyValue) };
}

export function toTxnResponse(header: Header, result: TxnResult): PartialMessage<wire.TxnResponse> {
  const progress = { revision: hasWrites(result) ? result.revision - 1 : result.revision };
  return convertTxnResult(header, result, progress);
}

/**
 * The revision after the ops so far. The first write advances it to the txn's revision.
 */
interface Progress {
  revision: Revision;
}

function convertTxnResult(
  header: Header,
  { revision, succeeded, responses }: TxnResult,
  progress: Progress,
): PartialMessage<wire.TxnResponse> {
  return {
    header,
    succeeded,
    responses: responses.map((result) => {
      if (isWrite(result)) progress.revision = revision;
      return toResponseOp(result, progress);
    }),
  };
}

/** Headers inside a txn contain only a revision. The header of a nested txn is empty. */
function toResponseOp(result: OpResult, progress: Progress): PartialMessage<wire.ResponseOp> {
  const header = { revision: progress.revision };
  switch (result.type) {
    case 'range':
      return { response_range: toRangeResponse({ revision: result.revision }, result) };
    case 'put':
      return { response_put: toPutResponse(header, result) };
    case 'delete':
      return { response_delete_range: toDeleteResponse(header, result) };
    case 'txn':
      return { response_txn: convertTxnResult({}, result, progress) };
  }
}

export function hasWrites({ responses }: TxnResult): boolean {
  return responses.some((each) => (each.type === 'txn' ? hasWrites(each) : isWrite(each)));
}

function isWrite(result: OpResult): boolean {
  return result.type === 'put' || (result.type === 'delete' && result.deleted > 0);
}
