// Segments: the files of the write-ahead log. They are only written, and read once at the start. One is named
// `<sequence of its first frame>-<next entry index>.wal` (hex) and opens with a head: who wrote it, the hard state and the
// mark (wal.ts), so every file before it whose entries the mark covers can go.
import assert from 'node:assert/strict';
import type { LogDisk, LogFile } from './disk.js';
import {
  drawSeed,
  encodeFrame,
  frameBytes,
  LogCorruption,
  openSeed,
  readFirstFrame,
  scanFrames,
  type ScanEnd,
} from './frame.js';
import { decodeRecords, encodeRecord, type LogRecord } from './record.js';

interface Segment {
  readonly name: string;
  /** Highest entry index this file or any before it holds. */
  lastIndex: number;
}

export class Segments {
  readonly #disk: LogDisk;
  readonly #segmentBytes: number;
  readonly #segments: Segment[] = [];
  #file: LogFile | undefined;
  #offset = 0;
  #sequence = 1;
  /** Of the open file. */
  #seed = openSeed;

  constructor(disk: LogDisk, segmentBytes: number) {
    this.#disk = disk;
    this.#segmentBytes = segmentBytes;
  }

  /** The head of the newest file; undefined: there is none. Throws LogCorruption. */
  newestHead(): readonly LogRecord[] | undefined {
    const name = this.#names().at(-1);
    if (name === undefined) return undefined;
    const file = this.#disk.open(name);
    const head = readFirstFrame(file, sequenceOf(name));
    file.close();
    if (!head) throw new LogCorruption(this.#disk.path(name), 0, 'the head is missing or damaged');
    return decodeRecords(head);
  }

  /**
   * Calls `each` with the records of every frame, in order, and cuts off a torn tail. Throws LogCorruption.
   * @param each gives the index of the last entry after them
   */
  read(each: (records: readonly LogRecord[], isHead: boolean, path: string) => number): void {
    const names = this.#names();
    names.forEach((name, at) => {
      const path = this.#disk.path(name);
      const sequence = sequenceOf(name);
      if (at > 0 && sequence !== this.#sequence)
        throw new LogCorruption(path, 0, `expected the file of frame ${this.#sequence}`);
      const file = this.#disk.open(name);
      const segment = { name, lastIndex: 0 };
      const end = scanFrames(file, path, sequence, (payload) => {
        const records = decodeRecords(payload);
        const isHead = records[0]?.type === 'identity';
        segment.lastIndex = each(records, isHead, path);
        return isHead ? records.find((record) => record.type === 'seed')?.seed : undefined;
      });
      // A segment gets its name only after its head is durable.
      if (end.offset === 0) throw new LogCorruption(path, 0, 'the head is missing or damaged');
      this.#segments.push(segment);
      this.#sequence = end.nextSequence;
      if (at < names.length - 1) {
        if (end.torn)
          throw new LogCorruption(path, end.offset, 'only the last file may be cut off');
        file.close();
      } else this.#goOn(file, end);
    });
  }

  /**
   * Writes the records as one frame; resolved = they survive a crash. Gives true when that began a new file.
   * @param lastIndex of the log with them
   * @param head of a new file
   */
  async append(
    records: readonly LogRecord[],
    lastIndex: number,
    head: readonly LogRecord[],
  ): Promise<boolean> {
    const parts = records.flatMap(encodeRecord);
    const payloadBytes = bytesOf(parts);
    const isFull = !this.#file || this.#offset + frameBytes(payloadBytes) > this.#file.sizeBytes;
    if (isFull) this.#roll(payloadBytes, lastIndex, head);
    const segment = this.#segments.at(-1);
    assert.ok(this.#file && segment, 'a segment is open');
    segment.lastIndex = lastIndex;
    this.#write(parts);
    await this.#file.sync();
    return isFull;
  }

  /** Removes the files whose entries are all at or below `index`. */
  dropCovered(index: number): void {
    while (this.#segments.length > 1 && (this.#segments[0]?.lastIndex ?? 0) <= index) {
      const segment = this.#segments.shift();
      if (segment) this.#disk.remove(segment.name);
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  #names(): readonly string[] {
    return this.#disk.list().filter((name) => /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/.test(name));
  }

  /** Writes on in the last file. */
  #goOn(file: LogFile, end: ScanEnd): void {
    if (end.torn) file.zeroFrom(end.offset);
    makeDurable(this.#disk, file, end);
    this.#offset = end.offset;
    this.#seed = end.seed;
    // A file of before there were seeds takes no more: the next save opens another.
    if (end.seed === openSeed) file.close();
    else this.#file = file;
  }

  #write(parts: readonly Uint8Array[]): void {
    assert.ok(this.#file, 'a segment is open');
    const frame = encodeFrame(this.#sequence, parts, this.#seed);
    this.#file.write(this.#offset, frame);
    this.#offset += frame.length;
    this.#sequence++;
  }

  /** Opens the next file: written under another name and renamed when durable, so a half-made one never counts. */
  #roll(payloadBytes: number, lastIndex: number, head: readonly LogRecord[]): void {
    const disk = this.#disk;
    const seed = drawSeed(() => disk.draw());
    const parts = [...head, { type: 'seed', seed } as const].flatMap(encodeRecord);
    const needed = frameBytes(bytesOf(parts)) + frameBytes(payloadBytes);
    const name = `${hex(this.#sequence)}-${hex(lastIndex + 1)}.wal`;
    const file = disk.create(`${name}.tmp`, Math.max(this.#segmentBytes, needed));
    this.#file?.close();
    this.#file = file;
    this.#offset = 0;
    this.#seed = openSeed;
    this.#write(parts);
    this.#seed = seed;
    file.syncNow();
    disk.rename(`${name}.tmp`, name);
    disk.syncFolder();
    this.#segments.push({ name, lastIndex });
  }
}

/**
 * What was read may be in the page cache alone: the process before this one may have died between a write and its sync, or
 * by a sync that failed, after which the system takes the pages for written. Nothing may be promised on it before the disk
 * has it. Only the last frame can be such, as each waits for the one before.
 */
function makeDurable(disk: LogDisk, file: LogFile, end: ScanEnd): void {
  file.write(end.lastFrame, file.read(end.lastFrame, end.offset - end.lastFrame));
  file.syncNow();
  disk.syncFolder();
}

const bytesOf = (parts: readonly Uint8Array[]): number =>
  parts.reduce((bytes, part) => bytes + part.length, 0);

const sequenceOf = (name: string): number => parseInt(name.slice(0, 16), 16);

const hex = (value: number): string => value.toString(16).padStart(16, '0');
