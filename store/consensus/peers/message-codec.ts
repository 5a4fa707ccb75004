// The binary, little-endian encoding of Raft messages. Indexes and terms are float64 (safe
// integers); member IDs and read contexts are uint64. A frame is a sequence of messages. Decoded
// entries reference the frame's memory.
import { Buffer } from 'node:buffer';
import type { Entry, KnownCommit, MemberId, Message, SnapshotMetadata } from '../raft/message.ts';

/** A message type is encoded as its index in this list. */
const types = [
  'append',
  'append-reply',
  'heartbeat',
  'heartbeat-reply',
  'vote',
  'pre-vote',
  'vote-reply',
  'pre-vote-reply',
  'snapshot',
  'timeout-now',
  'read-index',
  'read-index-reply',
  'transfer-leader',
] as const satisfies readonly Message['type'][];

/** An upper bound on the size of a message without its entries. */
const headerBytes = 96;
const entryHeaderBytes = 21;

/** Returns an upper bound on the encoded size, for queue limits and for splitting frames. */
export function estimateMessageBytes(message: Message): number {
  if (message.type === 'snapshot') {
    const { voters, learners } = message.snapshot.membership;
    return headerBytes + 8 * (voters.length + learners.length);
  }
  if (message.type !== 'append') return headerBytes;
  let bytes = headerBytes;
  for (const { data } of message.entries) bytes += entryHeaderBytes + data.length;
  return bytes;
}

export function encodeMessages(messages: readonly Message[]): Buffer {
  let bytes = 0;
  for (const message of messages) bytes += estimateMessageBytes(message);
  const writer = new Writer(Buffer.allocUnsafe(bytes));
  for (const message of messages) encodeMessage(writer, message);
  return writer.bytes();
}

function encodeMessage(writer: Writer, message: Message): void {
  writer.byte(types.indexOf(message.type));
  writer.id(message.from);
  writer.id(message.to);
  writer.number(message.term);
  switch (message.type) {
    case 'append':
      writer.number(message.prevIndex);
      writer.number(message.prevTerm);
      writer.number(message.commit);
      writer.entries(message.entries);
      return;
    case 'append-reply':
      writer.number(message.index);
      writer.byte(message.rejected ? 1 : 0);
      writer.number(message.hintIndex);
      writer.number(message.hintTerm);
      return;
    case 'heartbeat':
      writer.number(message.commit);
      writer.id(message.readContext);
      return;
    case 'vote':
    case 'pre-vote':
      writer.number(message.lastIndex);
      writer.number(message.lastTerm);
      writer.byte(message.transfer ? 1 : 0);
      writer.knownCommit(message);
      return;
    case 'vote-reply':
    case 'pre-vote-reply':
      writer.byte(message.granted ? 1 : 0);
      writer.knownCommit(message);
      return;
    case 'snapshot':
      writer.snapshotMetadata(message.snapshot);
      return;
    case 'heartbeat-reply':
    case 'read-index':
      writer.id(message.readContext);
      return;
    case 'read-index-reply':
      writer.id(message.readContext);
      writer.number(message.index);
      return;
    case 'transfer-leader':
      writer.id(message.transferee);
      return;
    case 'timeout-now':
  }
}

/** Throws if the frame is malformed or contains an unknown message type. */
export function decodeMessages(frame: Uint8Array): Message[] {
  const reader = new Reader(frame);
  const messages: Message[] = [];
  while (!reader.isAtEnd) messages.push(decodeMessage(reader));
  return messages;
}

function decodeMessage(reader: Reader): Message {
  const number = reader.byte();
  const type = types[number];
  if (type === undefined) throw new Error(`unknown message type ${number}`);
  const envelope = { from: reader.id(), to: reader.id(), term: reader.number() };
  switch (type) {
    case 'append': {
      const prevIndex = reader.number();
      const prevTerm = reader.number();
      const commit = reader.number();
      return { type, ...envelope, prevIndex, prevTerm, commit, entries: reader.entries() };
    }
    case 'append-reply': {
      const index = reader.number();
      const rejected = reader.byte() === 1;
      const hintIndex = reader.number();
      return { type, ...envelope, index, rejected, hintIndex, hintTerm: reader.number() };
    }
    case 'heartbeat':
      return { type, ...envelope, commit: reader.number(), readContext: reader.id() };
    case 'vote':
    case 'pre-vote': {
      const lastIndex = reader.number();
      const lastTerm = reader.number();
      const transfer = reader.byte() === 1;
      return { type, ...envelope, lastIndex, lastTerm, transfer, ...reader.knownCommit() };
    }
    case 'vote-reply':
    case 'pre-vote-reply':
      return { type, ...envelope, granted: reader.byte() === 1, ...reader.knownCommit() };
    case 'snapshot':
      return { type, ...envelope, snapshot: reader.snapshotMetadata() };
    case 'heartbeat-reply':
    case 'read-index':
      return { type, ...envelope, readContext: reader.id() };
    case 'read-index-reply':
      return { type, ...envelope, readContext: reader.id(), index: reader.number() };
    case 'transfer-leader':
      return { type, ...envelope, transferee: reader.id() };
    case 'timeout-now':
      return { type, ...envelope };
  }
}

class Writer {
  readonly #bytes: Buffer;
  #offset = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  bytes(): Buffer {
    return this.#bytes.subarray(0, this.#offset);
  }

  byte(value: number): void {
    this.#offset = this.#bytes.writeUInt8(value, this.#offset);
  }

  number(value: number): void {
    this.#offset = this.#bytes.writeDoubleLE(value, this.#offset);
  }

  id(value: bigint): void {
    this.#offset = this.#bytes.writeBigUInt64LE(value, this.#offset);
  }

  knownCommit({ commit, commitTerm }: KnownCommit): void {
    this.number(commit);
    this.number(commitTerm);
  }

  entries(entries: readonly Entry[]): void {
    this.#offset = this.#bytes.writeUInt32LE(entries.length, this.#offset);
    for (const { index, term, type, data } of entries) {
      this.number(index);
      this.number(term);
      this.byte(type === 'normal' ? 0 : 1);
      this.#offset = this.#bytes.writeUInt32LE(data.length, this.#offset);
      this.#bytes.set(data, this.#offset);
      this.#offset += data.length;
    }
  }

  snapshotMetadata({ index, term, membership: { voters, learners } }: SnapshotMetadata): void {
    this.number(index);
    this.number(term);
    for (const ids of [voters, learners]) {
      this.#offset = this.#bytes.writeUInt16LE(ids.length, this.#offset);
      for (const id of ids) this.id(id);
    }
  }
}

class Reader {
  readonly #bytes: Buffer;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get isAtEnd(): boolean {
    return this.#offset >= this.#bytes.length;
  }

  byte(): number {
    return this.#bytes.readUInt8(this.#offset++);
  }

  number(): number {
    const value = this.#bytes.readDoubleLE(this.#offset);
    this.#offset += 8;
    if (!Number.isSafeInteger(value) || value < 0) throw new Error('a number is out of range');
    return value;
  }

  id(): bigint {
    const value = this.#bytes.readBigUInt64LE(this.#offset);
    this.#offset += 8;
    return value;
  }

  knownCommit(): KnownCommit {
    return { commit: this.number(), commitTerm: this.number() };
  }

  entries(): Entry[] {
    const count = this.#count(4);
    const entries: Entry[] = [];
    for (let i = 0; i < count; i++) {
      const index = this.number();
      const term = this.number();
      const type = this.byte() === 0 ? 'normal' : 'conf-change';
      const length = this.#count(4);
      const end = this.#offset + length;
      if (end > this.#bytes.length) throw new RangeError('an entry is truncated');
      entries.push({ index, term, type, data: this.#bytes.subarray(this.#offset, end) });
      this.#offset = end;
    }
    return entries;
  }

  snapshotMetadata(): SnapshotMetadata {
    const index = this.number();
    const term = this.number();
    const voters = this.#ids();
    return { index, term, membership: { voters, learners: this.#ids() } };
  }

  #ids(): MemberId[] {
    return Array.from({ length: this.#count(2) }, () => this.id());
  }

  #count(width: 2 | 4): number {
    const value = this.#bytes.readUIntLE(this.#offset, width);
    this.#offset += width;
    return value;
  }
}
