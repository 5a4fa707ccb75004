// A simulated backend with exactly LMDB's guarantees. Commits take time and are atomic. After a
// crash or power loss, a prefix of the in-flight commits survives.
import {
  stringToKey,
  keyToString,
  sortedMap,
  type SortedMap,
} from '../../store/backend/sorted-map.ts';
import {
  createMapView,
  type BucketName,
  type BucketEntry,
  type Backend,
  type BackendWrite,
} from '../../store/backend/backend.ts';
import { BackendDamagedError } from '../../store/recovery-advice.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

export class SimulatedBackend {
  readonly #random: Random;
  readonly #commitMs: number;
  readonly #maps = new Map<BucketName, SortedMap<Uint8Array>>();
  #inFlight: (readonly BackendWrite[])[] = [];
  #failNext = false;
  slowness = 1;
  /** A damaged backend cannot be opened. If it is open, its views lack the keys and fail `verify`. */
  isDamaged = false;

  constructor(random: Random, commitMs: number) {
    this.#random = random;
    this.#commitMs = commitMs;
  }

  /** Makes the next commit fail. */
  planFailure(): void {
    this.#failNext = true;
  }

  heal(): void {
    this.#failNext = false;
    this.slowness = 1;
  }

  /** Simulates a crash of the process or the machine. */
  crash(): void {
    const survivors = this.#random.integer(this.#inFlight.length + 1);
    for (const writes of this.#inFlight.slice(0, survivors)) this.#write(writes);
    this.#inFlight = [];
  }

  mount(process: Process): Backend {
    let last = Promise.resolve();
    let damage: Error | undefined;
    return {
      volatile: false,
      get damage() {
        return damage;
      },
      get: (bucket, key) => this.#map(bucket).get(keyToString(key)),
      scan: (bucket, start) => this.#scan(bucket, start),
      commit: (writes) => {
        last = last.then(() => this.#commit(process, writes));
        return last;
      },
      view: () => {
        if (!this.isDamaged) return createMapView((bucket) => this.#map(bucket));
        return {
          ...createMapView((bucket) => (bucket === 'key' ? sortedMap() : this.#map(bucket))),
          verify: () => Promise.reject((damage = new BackendDamagedError('db', 'simulated'))),
        };
      },
      fileBytes: () => 0,
      bytesInUse: () => 0,
      defragment: () => Promise.resolve(),
      close: () => last.catch(() => undefined),
    };
  }

  *#scan(bucket: BucketName, start?: Uint8Array): Iterable<BucketEntry> {
    for (const [key, value] of this.#map(bucket).entries(start ? keyToString(start) : ''))
      yield { key: stringToKey(key), value };
  }

  #map(bucket: BucketName): SortedMap<Uint8Array> {
    let map = this.#maps.get(bucket);
    if (!map) this.#maps.set(bucket, (map = sortedMap()));
    return map;
  }

  #commit(process: Process, writes: readonly BackendWrite[]): Promise<void> {
    // A commit by a dead process never settles.
    if (!process.isAlive) return new Promise(() => undefined);
    this.#inFlight.push(writes);
    return new Promise((resolve, reject) => {
      process.later(this.#random.delayMs(this.#commitMs * this.slowness), () => {
        this.#inFlight = this.#inFlight.filter((each) => each !== writes);
        if (this.#failNext) {
          this.#failNext = false;
          reject(Object.assign(new Error('EIO: the commit failed'), { code: 'EIO' }));
          return;
        }
        this.#write(writes);
        resolve();
      });
    });
  }

  #write(writes: readonly BackendWrite[]): void {
    for (const { bucket, key, value } of writes) {
      if (value === undefined) this.#map(bucket).delete(keyToString(key));
      else this.#map(bucket).set(keyToString(key), Uint8Array.from(value));
    }
  }
}
