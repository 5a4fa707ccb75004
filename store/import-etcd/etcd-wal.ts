// Reads from etcd's WAL what an import needs: the member's identity, the end of the log and the
// membership changes. Every checksum is verified, and a torn tail ends the log.
//
// Each frame is a u64 followed by a protobuf record. The low 56 bits are the record length, and the
// top byte is 0x80 plus the padding length.
import fs from 'node:fs';
import { join } from 'node:path';
import { Buffer } from 'node:buffer';
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { HardState } from '../consensus/raft/message.ts';
import { crc32c } from '../backend/crc32c.ts';
import { openFile, type ByteSource } from '../backup/byte-source.ts';
import { BackupDamagedError } from '../backup/errors.ts';
import { fieldMap, getNumberField } from './proto-fields.ts';
import { hasZeroSector } from '../consensus/wal/frame.ts';

export interface EtcdLog {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly hardState: HardState;
  /** The snapshots recorded in the WAL. */
  readonly snapshots: readonly { readonly index: number; readonly term: number }[];
  /** The entries that passed the filter, in index order. */
  readonly entries: readonly EtcdEntry[];
}

export interface EtcdEntry {
  readonly index: number;
  readonly term: number;
  readonly type: 'normal' | 'conf-change' | 'conf-change-v2';
  readonly data: Buffer;
}

const recordType = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
const entryTypes = ['normal', 'conf-change', 'conf-change-v2'] as const;

/**
 * @param filter Selects the entries to return.
 * @throws BackupDamagedError if the WAL is missing or corrupt.
 */
export function readEtcdLog(dir: string, filter: (entry: EtcdEntry) => boolean): EtcdLog {
  const names = fs
    .readdirSync(dir)
    .filter((name) => /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/.test(name))
    .sort();
  if (names.length === 0) throw new BackupDamagedError(dir, 'it contains no WAL files');
  const reader = new WalReader(filter);
  names.forEach((name, at) => {
    const source = openFile(join(dir, name));
    try {
      readFile(source, reader, at === names.length - 1);
    } finally {
      source.close();
    }
  });
  return reader.result(dir);
}

function readFile(source: ByteSource, reader: WalReader, isLast: boolean): void {
  let offset = 0;
  while (offset + 8 <= source.sizeBytes) {
    const header = source.read(offset, 8);
    if (header.readBigUInt64LE() === 0n) return;
    const length = header.readUInt32LE() + header.readUIntLE(4, 3) * 0x1_0000_0000;
    const padding = header[7] !== undefined && header[7] >= 0x80 ? header[7] & 7 : 0;
    const end = offset + 8 + length + padding;
    if (end > source.sizeBytes) {
      if (isLast) return;
      throw new BackupDamagedError(source.path, 'truncated record', offset);
    }
    const bytes = source.read(offset + 8, length);
    try {
      reader.record(bytes);
    } catch (error) {
      // A torn write leaves zeroed sectors.
      if (isLast && hasZeroSector(bytes, offset + 8)) return;
      const reason = errorMessage(error);
      throw new BackupDamagedError(source.path, reason, offset);
    }
    offset = end;
  }
}

class WalReader {
  readonly #filter: (entry: EtcdEntry) => boolean;
  readonly #snapshots: { index: number; term: number }[] = [];
  #entries: EtcdEntry[] = [];
  #identity: { memberId: bigint; clusterId: bigint } | undefined;
  #last = { index: 0, term: 0 };
  #state: HardState = { term: 0, vote: 0n, commit: 0 };
  #crc = 0;

  constructor(filter: (entry: EtcdEntry) => boolean) {
    this.#filter = filter;
  }

  /** Reads a walpb.Record: type (1), CRC (2) and data (3). Each CRC continues the previous one. */
  record(bytes: Buffer): void {
    const fields = fieldMap(bytes);
    const type = getNumberField(fields, 1);
    const crc = getNumberField(fields, 2);
    const data = fields.get(3)?.bytes ?? Buffer.alloc(0);
    if (type === recordType.crc) {
      if (this.#crc !== 0 && crc !== this.#crc)
        throw new Error('CRC mismatch with the previous WAL file');
      this.#crc = crc;
      return;
    }
    const sum = crc32c(this.#crc, data);
    if (sum !== crc) throw new Error('record checksum mismatch');
    this.#applyRecord(type, data);
    this.#crc = sum;
  }

  result(dir: string): EtcdLog {
    if (!this.#identity) throw new BackupDamagedError(dir, 'the WAL has no metadata record');
    const newest = this.#snapshots.at(-1);
    // A WAL can start with a snapshot from the leader and have no entries yet.
    const last = newest && newest.index > this.#last.index ? newest : this.#last;
    return {
      ...this.#identity,
      lastIndex: last.index,
      lastTerm: last.term,
      hardState: this.#state,
      snapshots: this.#snapshots,
      entries: this.#entries,
    };
  }

  /**
   * The field numbers are those of etcdserverpb.Metadata, raftpb.HardState, walpb.Snapshot and
   * raftpb.Entry.
   */
  #applyRecord(type: number, data: Buffer): void {
    const fields = fieldMap(data);
    if (type === recordType.metadata) {
      this.#identity = {
        memberId: fields.get(1)?.value ?? 0n,
        clusterId: fields.get(2)?.value ?? 0n,
      };
    } else if (type === recordType.state) {
      this.#state = {
        term: getNumberField(fields, 1),
        vote: fields.get(2)?.value ?? 0n,
        commit: getNumberField(fields, 3),
      };
    } else if (type === recordType.snapshot) {
      this.#snapshots.push({ index: getNumberField(fields, 1), term: getNumberField(fields, 2) });
    } else if (type === recordType.entry) {
      const entryType = entryTypes[getNumberField(fields, 1)];
      if (entryType === undefined) throw new Error('an entry of unknown type');
      const entry: EtcdEntry = {
        type: entryType,
        term: getNumberField(fields, 2),
        index: getNumberField(fields, 3),
        data: fields.get(4)?.bytes ?? Buffer.alloc(0),
      };
      this.#add(entry);
    } else throw new Error(`a record of unknown type ${type}`);
  }

  /** An entry replaces any existing entries at or after its index (Raft §5.3). */
  #add(entry: EtcdEntry): void {
    if (entry.index <= this.#last.index)
      this.#entries = this.#entries.filter(({ index }) => index < entry.index);
    this.#last = { index: entry.index, term: entry.term };
    if (this.#filter(entry)) this.#entries.push({ ...entry, data: Buffer.from(entry.data) });
  }
}
