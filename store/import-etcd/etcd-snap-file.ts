// Reads the index, term and membership from etcd's .snap files. The database has their other data.
import fs from 'node:fs';
import { join } from 'node:path';
import { Buffer } from 'node:buffer';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { WireReader } from '../../runtime/protobuf/wire-reader.ts';
import { crc32c } from '../backend/crc32c.ts';
import type { Membership } from '../consensus/raft/message.ts';
import { BackupDamagedError } from '../backup/errors.ts';
import { fieldMap, readProtoFields, getNumberField } from './proto-fields.ts';

export interface EtcdSnapshotMetadata {
  readonly index: number;
  readonly term: number;
  readonly membership: Membership;
}

/**
 * Returns the newest snapshot that the WAL also records, as etcd does. If there is none, the WAL
 * has the complete history.
 */
export function readNewestSnapshotMetadata(
  dir: string,
  snapshots: readonly { readonly index: number; readonly term: number }[],
): EtcdSnapshotMetadata | undefined {
  const names = fs
    .readdirSync(dir)
    .filter((name) => /^[0-9a-f]{16}-[0-9a-f]{16}\.snap$/.test(name))
    .sort()
    .reverse();
  for (const name of names) {
    const path = join(dir, name);
    try {
      const metadata = readSnapFile(fs.readFileSync(path));
      if (snapshots.some(({ index, term }) => index === metadata.index && term === metadata.term))
        return metadata;
    } catch (error) {
      throw new BackupDamagedError(path, errorMessage(error));
    }
  }
  return undefined;
}

/** The file has a CRC (field 1) and a raftpb.Snapshot (2), whose own field 2 is the metadata. */
function readSnapFile(file: Buffer): EtcdSnapshotMetadata {
  const outer = fieldMap(file);
  const data = outer.get(2)?.bytes;
  if (!data) throw new Error('it is empty');
  if (crc32c(0, data) !== getNumberField(outer, 1)) throw new Error('checksum mismatch');
  const metadata = fieldMap(fieldMap(data).get(2)?.bytes ?? Buffer.alloc(0));
  return {
    index: getNumberField(metadata, 2),
    term: getNumberField(metadata, 3),
    membership: parseConfState(metadata.get(1)?.bytes ?? Buffer.alloc(0)),
  };
}

/** Parses a raftpb.ConfState. Fields 3 and 4 are set only during joint consensus. */
function parseConfState(message: Buffer): Membership {
  const voters: bigint[] = [];
  const learners: bigint[] = [];
  for (const { number, value, bytes } of readProtoFields(message)) {
    const ids = value === undefined ? packedNumbers(bytes ?? Buffer.alloc(0)) : [value];
    if (number === 1) voters.push(...ids);
    else if (number === 2) learners.push(...ids);
    else if ((number === 3 || number === 4) && ids.length > 0)
      throw new Error('it has a joint configuration');
  }
  return { voters, learners };
}

function packedNumbers(bytes: Buffer): bigint[] {
  const reader = new WireReader(bytes);
  const numbers: bigint[] = [];
  while (!reader.isAtEnd) numbers.push(BigInt(reader.varint()));
  return numbers;
}
