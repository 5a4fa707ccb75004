// Encodes the data of a log entry: a batch of commands, and the ID by which the proposer recognizes
// the batch.
//
//   f64 nonce | u32 sequence | u24 count | u8 version | count * (u32 length | MessagePack)
//
// A member stops when it reads an unknown version. A new command format needs a new version, which
// may be written only after all members announce support for it (see peers/service.ts). Builds that
// predate the version byte read it as an invalid count and also stop.
//
// The nonce is chosen at startup, so that entries replayed from an earlier run never match a
// pending proposal.
import { Buffer } from 'node:buffer';
import { UnsupportedCommandError, type Command } from '../state/command.ts';
import { packr } from './msgpack.ts';
import { asBuffer } from '../../runtime/collections/as-buffer.ts';

export interface BatchId {
  readonly nonce: number;
  readonly sequence: number;
}

const headerBytes = 16;
const versionOffset = 15;
const version = 0;

export function encodeCommand(command: Command): Uint8Array {
  return packr.pack(command);
}

export function encodeBatch(id: BatchId, commands: readonly Uint8Array[]): Uint8Array {
  let length = headerBytes;
  for (const command of commands) length += 4 + command.length;
  // Avoid Node's buffer pool, because the in-memory log retains the entry for a long time.
  const bytes = Buffer.allocUnsafeSlow(length);
  bytes.writeDoubleLE(id.nonce, 0);
  bytes.writeUInt32LE(id.sequence, 8);
  bytes.writeUIntLE(commands.length, 12, 3);
  bytes[versionOffset] = version;
  let offset = headerBytes;
  for (const command of commands) {
    bytes.writeUInt32LE(command.length, offset);
    bytes.set(command, offset + 4);
    offset += 4 + command.length;
  }
  return bytes;
}

export function decodeBatchId(data: Uint8Array): BatchId {
  const bytes = asBuffer(data);
  return { nonce: bytes.readDoubleLE(0), sequence: bytes.readUInt32LE(8) };
}

export function decodeCommands(data: Uint8Array): Command[] {
  const bytes = asBuffer(data);
  const batchVersion = bytes[versionOffset] ?? version;
  if (batchVersion > version)
    throw new UnsupportedCommandError(`commands of version ${batchVersion}`);
  const count = bytes.readUIntLE(12, 3);
  const commands: Command[] = [];
  let offset = headerBytes;
  for (let i = 0; i < count; i++) {
    const length = bytes.readUInt32LE(offset);
    // Safe because encodeCommand wrote these bytes and the WAL checksum protects them.
    commands.push(packr.unpack(bytes.subarray(offset + 4, offset + 4 + length)) as Command);
    offset += 4 + length;
  }
  return commands;
}

/**
 * Returns true if the followers must learn without delay that the command is committed. A client
 * may use a new permission or lease on any member at once. A transaction can wait, because a
 * linearizable read requests the commit index.
 */
export function isCommitUrgent(command: Command): boolean {
  return !('txn' in command);
}
