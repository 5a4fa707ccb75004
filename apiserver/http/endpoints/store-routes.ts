// The routes with which an administrator operates the embedded store. A change has its arguments
// in the URL, so that every level of the audit log records them.
//
//   GET    /store/v1/members                                the state of each member
//   POST   /store/v1/members?name=NAME&id=HEX&peerUrl=URL   adds a learner
//   DELETE /store/v1/members?name=NAME                      removes a member
//   GET    /store/v1/snapshot                               a snapshot, followed by its SHA-256
//   GET    /store/v1/ca                                     the CA and its key, for a new member
//   POST   /store/v1/tokens                                 a token that obtains the CA
//   POST   /store/v1/recovery-key?publicKey=HEX&force=true  sets the recovery key
import { createHash } from 'node:crypto';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import {
  describeExistingKey,
  isPeerUrl,
  staleSnapshotWarning,
  StoreError,
  type ChangeOutcome,
  type JoinRequest,
  type MemberApi,
  type NodeSnapshot,
} from '../../../store/index.ts';
import { ApiError, badRequest } from '../../apimachinery/api-error.ts';
import type { KeyPair } from '../../pki/certificates.ts';
import { parsePublicSealingKey } from '../../pki/sealing-key.ts';
import { readRecoveryKey, writeRecoveryKey } from '../../storage/recovery-key-record.ts';
import { mapStoreErrors } from '../../storage/store-errors.ts';
import { snapshotPath } from '../filters/request-info.ts';
import type { Output, Reply, RequestContext } from '../request-context.ts';
import { jsonReply } from '../response/json-body.ts';
import { warningHeader } from '../response/util.ts';
import type { KeyOperations } from './key-types.ts';

export interface StoreRouteDeps {
  /** Returns the server's CA, or throws an ApiError if this request may not receive its key. */
  readonly discloseCa: (context: RequestContext) => KeyPair;
  /** Throws an ApiError unless the caller may have the key of the server's CA. */
  readonly authorizeRecoveryKey: (context: RequestContext) => void;
  readonly createJoinToken: (ca: KeyPair) => string;
  /** Undefined if the server manages no keys. */
  readonly keys: KeyOperations | undefined;
}

/** The caller must have checked that the user is an administrator, or may save a snapshot. */
export type StoreRoute = (
  context: RequestContext,
  member: MemberApi,
  deps: StoreRouteDeps,
) => Reply | Promise<Reply>;

export type StoreRouteTable = readonly (readonly ['get' | 'post' | 'delete', string, StoreRoute])[];

export const storeRoutes: StoreRouteTable = [
  ['get', '/store/v1/members', listMembers],
  ['post', '/store/v1/members', addMember],
  ['delete', '/store/v1/members', removeMember],
  ['get', snapshotPath, sendSnapshot],
  ['post', '/store/v1/recovery-key', setRecoveryKey],
  ['get', '/store/v1/ca', (context, _, { discloseCa }) => jsonReply(context, discloseCa(context))],
  ['post', '/store/v1/tokens', createToken],
];

/** Only a caller that may have the CA's key can create a token that obtains it. */
function createToken(context: RequestContext, _: MemberApi, deps: StoreRouteDeps): Reply {
  return jsonReply(context, { token: deps.createJoinToken(deps.discloseCa(context)) });
}

async function listMembers(context: RequestContext, member: MemberApi): Promise<Reply> {
  const status = await member.operations.status();
  const { key } = await mapStoreErrors(readRecoveryKey(member.storeFor()));
  return jsonReply(context, { ...status, recoveryKeyId: key?.id ?? null });
}

async function addMember(
  context: RequestContext,
  { operations }: MemberApi,
  { keys }: StoreRouteDeps,
): Promise<Reply> {
  const request = parseJoinRequest(context);
  if (await keys?.isReplacingCa())
    return outcomeReply(context, { result: 'postponed', reason: 'keys replace has not finished' });
  return outcomeReply(context, await operations.join(request));
}

async function removeMember(context: RequestContext, { operations }: MemberApi): Promise<Reply> {
  return outcomeReply(context, await mapStoreErrors(operations.remove(parseName(context))));
}

function parseName({ query }: RequestContext): string {
  const name = query.get('name');
  if (!name) throw badRequest('name is required');
  return name;
}

function parseJoinRequest(context: RequestContext): JoinRequest {
  const id = context.query.get('id') ?? '';
  if (!/^[1-9a-f][0-9a-f]{0,15}$/.test(id)) throw badRequest('id must be a hexadecimal member ID');
  const peerUrls = context.query.getAll('peerUrl').sort();
  if (peerUrls.length === 0 || !peerUrls.every(isPeerUrl))
    throw badRequest('peerUrl must be a URL such as https://10.1.0.2:2380');
  return { id: BigInt(`0x${id}`), name: parseName(context), peerUrls };
}

function outcomeReply(context: RequestContext, outcome: ChangeOutcome): Reply {
  if (outcome.result === 'refused') throw new ApiError(409, 'Conflict', outcome.reason);
  if (outcome.result === 'postponed') throw new ApiError(503, 'ServiceUnavailable', outcome.reason);
  return jsonReply(context, { kind: 'Status', apiVersion: 'v1', status: 'Success' });
}

/** Resolves when the member has applied every acknowledged write, which takes a quorum to confirm. */
async function catchUp(member: MemberApi): Promise<void> {
  if (!member.hasLeader) throw new StoreError('no-leader');
  await member.storeFor().range({ key: Uint8Array.of(0) });
}

async function setRecoveryKey(
  context: RequestContext,
  member: MemberApi,
  { authorizeRecoveryKey }: StoreRouteDeps,
): Promise<Reply> {
  authorizeRecoveryKey(context);
  const key = parsePublicSealingKey(context.query.get('publicKey') ?? '');
  if (!key) throw badRequest('publicKey must be an uncompressed point of P-256, in hexadecimal');
  const store = member.storeFor();
  await mapStoreErrors(catchUp(member));
  const previous = await mapStoreErrors(readRecoveryKey(store));
  const refuse = (reason: string): Reply => outcomeReply(context, { result: 'refused', reason });
  if (previous.key && previous.key.id !== key.id && context.query.get('force') !== 'true')
    return refuse(describeExistingKey(previous.key.id));
  if (!(await mapStoreErrors(writeRecoveryKey(store, key, previous))))
    return refuse('another request has just set a recovery key');
  return outcomeReply(context, { result: 'done' });
}

async function sendSnapshot(context: RequestContext, member: MemberApi): Promise<Reply> {
  await catchUp(member).catch((error: unknown) => {
    const header = warningHeader(staleSnapshotWarning(errorMessage(error)), context.warnings);
    if (header !== undefined) context.warnings.push(header);
  });
  await context.hold.reserveSnapshot();
  const snapshot = await member.maintenance.snapshot().catch((cause: unknown) => {
    throw new ApiError(500, 'InternalError', errorMessage(cause), { cause });
  });
  let isStreaming = false;
  // A snapshot that is never read would keep its read transaction open.
  context.onFinish(() => {
    if (!isStreaming) void snapshot.chunks[Symbol.asyncIterator]().return?.();
  });
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/octet-stream',
    writeBody: (output) => {
      if (context.isFinished) return;
      isStreaming = true;
      writeSnapshot(context, snapshot, output).catch(() => {
        context.disconnect();
      });
    },
  };
}

async function writeSnapshot(
  context: RequestContext,
  { chunks }: NodeSnapshot,
  output: Output,
): Promise<void> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) {
    hash.update(chunk);
    if (!output.write(chunk)) await output.drained();
    if (context.isFinished) return;
  }
  output.write(hash.digest());
  output.end();
}
