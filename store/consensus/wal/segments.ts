// Manages the WAL's segment files, which are read only at startup. A segment is named `<first frame
// sequence>-<next entry index>.wal`, in hex. It starts with a header frame that holds the identity,
// HardState and snapshot metadata, so earlier segments can be deleted once a snapshot covers their
// entries.
import assert from 'node:assert/strict';
import type { WalDisk, WalFile } from './disk.ts';
import {
  generateSeed,
  encodeFrame,
  frameBytes,
  WalCorruptionError,
  defaultSeed,
  readFirstFrame,
  scanFrames,
  type ScanEnd,
} from './frame.ts';
import { decodeRecords, encodeRecord, type WalRecord } from './record.ts';

interface Segment {
  readonly name: string;
  /** The log's last index at the end of this segment. */
  lastIndex: number;
}

export const isSegmentName = (name: string): boolean =>
  /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/.test(name);

export class Segments {
  readonly #disk: WalDisk;
  readonly #segmentBytes: number;
  readonly #onTornFrame: ((path: string, offset: number) => void) | undefined;
  readonly #segments: Segment[] = [];
  #file: WalFile | undefined;
  #offset = 0;
  #sequence = 1;
  /** The checksum seed of the open segment. */
  #seed = defaultSeed;
  #isEnded = false;

  constructor(
    disk: WalDisk,
    segmentBytes: number,
    onTornFrame?: (path: string, offset: number) => void,
  ) {
    this.#onTornFrame = onTornFrame;
    this.#disk = disk;
    this.#segmentBytes = segmentBytes;
  }

  /**
   * Returns the header of the newest segment, or undefined if there are no segments.
   * @throws WalCorruptionError if the header is damaged.
   */
  readNewestHeader(): readonly WalRecord[] | undefined {
    const name = this.#names().at(-1);
    if (name === undefined) return undefined;
    const file = this.#disk.open(name);
    const header = readFirstFrame(file, parseSequence(name));
    file.close();
    if (!header)
      throw new WalCorruptionError(
        this.#disk.path(name),
        0,
        'the segment header is missing or damaged',
      );
    return decodeRecords(header);
  }

  /**
   * Calls `onFrame` with the records of every frame, in order, and truncates a torn tail.
   * @param onFrame returns the log's last index after those records.
   * @throws WalCorruptionError if a segment is damaged or missing.
   */
  read(onFrame: (records: readonly WalRecord[], isHeader: boolean, path: string) => number): void {
    const names = this.#names();
    names.forEach((name, at) => {
      const path = this.#disk.path(name);
      const sequence = parseSequence(name);
      if (at > 0 && sequence !== this.#sequence)
        throw new WalCorruptionError(path, 0, `expected the file of frame ${this.#sequence}`);
      const file = this.#disk.open(name);
      const segment = { name, lastIndex: 0 };
      const end = scanFrames(file, path, sequence, (payload) => {
        const records = decodeRecords(payload);
        const isHeader = records[0]?.type === 'identity';
        segment.lastIndex = onFrame(records, isHeader, path);
        return isHeader ? records.find((record) => record.type === 'seed')?.seed : undefined;
      });
      // A segment is renamed into place only after its header is durable.
      if (end.offset === 0)
        throw new WalCorruptionError(path, 0, 'the segment header is missing or damaged');
      this.#segments.push(segment);
      this.#sequence = end.nextSequence;
      if (at < names.length - 1) {
        if (end.torn)
          throw new WalCorruptionError(
            path,
            end.offset,
            'only the last segment may have a torn write',
          );
        file.close();
      } else {
        if (end.torn) this.#onTornFrame?.(path, end.offset);
        this.#resume(file, end);
      }
    });
  }

  /**
   * Writes the records as one frame and waits until they are durable.
   * @param lastIndex the log's last index, including these records.
   * @param header the header to write if a new segment is needed.
   * @returns true if a new segment was started.
   */
  async append(
    records: readonly WalRecord[],
    lastIndex: number,
    header: readonly WalRecord[],
  ): Promise<boolean> {
    const parts: Uint8Array[] = [];
    for (const record of records) parts.push(...encodeRecord(record));
    const payloadBytes = totalBytes(parts);
    const isFull =
      !this.#file ||
      this.#isEnded ||
      this.#offset + frameBytes(payloadBytes) > this.#file.sizeBytes;
    if (isFull) this.#roll(payloadBytes, lastIndex, header);
    const segment = this.#segments.at(-1);
    assert.ok(this.#file && segment, 'a segment is open');
    segment.lastIndex = lastIndex;
    this.#write(parts);
    await this.#file.sync();
    return isFull;
  }

  /** Makes the next append start a segment. The result tells whether the present ones are deleted. */
  endSegment(): () => boolean {
    const last = this.#segments.at(-1);
    this.#isEnded = true;
    return () => last === undefined || !this.#segments.includes(last);
  }

  /** Deletes the segments whose entries are all at or below `index`. */
  dropCovered(index: number): void {
    while (this.#segments.length > 1 && (this.#segments[0]?.lastIndex ?? 0) <= index) {
      const segment = this.#segments.shift();
      if (segment) this.#disk.remove(segment.name);
      // If only a later deletion survived a power cut, the log would have a gap.
      this.#disk.syncDir();
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  #names(): readonly string[] {
    return this.#disk.list().filter(isSegmentName);
  }

  /** Prepares the last segment for appending. */
  #resume(file: WalFile, end: ScanEnd): void {
    if (end.torn) file.zeroFrom(end.offset);
    makeDurable(this.#disk, file, end);
    this.#offset = end.offset;
    this.#seed = end.seed;
    // Do not append to a segment that predates per-file seeds. The next save starts a new one.
    if (end.seed === defaultSeed) file.close();
    else this.#file = file;
  }

  #write(parts: readonly Uint8Array[]): void {
    assert.ok(this.#file, 'a segment is open');
    const frame = encodeFrame(this.#sequence, parts, this.#seed);
    this.#file.write(this.#offset, frame);
    this.#offset += frame.length;
    this.#sequence++;
  }

  /**
   * Starts a new segment. It is created under a temporary name and renamed once its header is
   * durable, so recovery never sees a partial one.
   */
  #roll(payloadBytes: number, lastIndex: number, header: readonly WalRecord[]): void {
    const disk = this.#disk;
    const seed = generateSeed(() => disk.randomUint32());
    const parts = [...header, { type: 'seed', seed } as const].flatMap(encodeRecord);
    const needed = frameBytes(totalBytes(parts)) + frameBytes(payloadBytes);
    const name = `${hex(this.#sequence)}-${hex(lastIndex + 1)}.wal`;
    const file = disk.create(`${name}.tmp`, Math.max(this.#segmentBytes, needed));
    this.#file?.close();
    this.#file = file;
    this.#isEnded = false;
    this.#offset = 0;
    this.#seed = defaultSeed;
    this.#write(parts);
    this.#seed = seed;
    file.syncNow();
    disk.rename(`${name}.tmp`, name);
    disk.syncDir();
    this.#segments.push({ name, lastIndex });
  }
}

/**
 * Rewrites and fsyncs the last frame, which may exist only in the page cache. The previous process
 * may have died between the write and its fsync, or its fsync may have failed, which marks the
 * pages as clean. Nothing may be acknowledged until that frame is on disk. Earlier frames are
 * durable, because each write waits for the previous one.
 */
function makeDurable(disk: WalDisk, file: WalFile, end: ScanEnd): void {
  file.write(end.lastFrame, file.read(end.lastFrame, end.offset - end.lastFrame));
  file.syncNow();
  disk.syncDir();
}

const totalBytes = (parts: readonly Uint8Array[]): number =>
  parts.reduce((bytes, part) => bytes + part.length, 0);

const parseSequence = (name: string): number => parseInt(name.slice(0, 16), 16);

const hex = (value: number): string => value.toString(16).padStart(16, '0');
