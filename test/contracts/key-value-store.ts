// The KeyValueStore contract suite, which runs against every implementation. `open` returns a new
// empty store for each case. The random cases compare the store with ModelStore.
import type { KeyValueStore } from '../../store/index.ts';
import { compactionAndLeaseCases } from './compaction-and-lease-cases.ts';
import { randomCases } from './random-cases.ts';
import { rangeCases } from './range-cases.ts';
import type { RegisterCase } from './register-case.ts';
import { txnCases } from './txn-cases.ts';
import { watchCases } from './watch-cases.ts';

export type OpenStore = () => Promise<KeyValueStore>;

/** A case that this store is known to fail, and the reason. */
export interface KnownFailure {
  readonly reason: string;
  /**
   * If true, the case must fail, so that a fix is noticed. If false, it depends on timing and is
   * skipped.
   */
  readonly isCertain: boolean;
}

export interface ContractOptions {
  /** Keyed by the case's title. */
  readonly exceptions?: ReadonlyMap<string, KnownFailure>;
  /** The number of random histories. Default 60. */
  readonly randomRuns?: number;
  /** See RandomOptions. */
  readonly isRealEtcd?: boolean;
  readonly isOldEtcd?: boolean;
}

export function keyValueStoreContract(
  name: string,
  open: OpenStore,
  {
    exceptions = new Map(),
    randomRuns = 60,
    isRealEtcd = false,
    isOldEtcd = false,
  }: ContractOptions = {},
): void {
  const register: RegisterCase = (title, run) => {
    const exception = exceptions.get(title);
    const excused = `${title} -- KNOWN FAILURE: ${exception?.reason ?? ''}`;
    if (exception === undefined) it(title, run);
    else if (exception.isCertain) it.failing(excused, run);
    else it.skip(excused, run);
  };
  describe(`${name}, as a KeyValueStore`, () => {
    let store: KeyValueStore | undefined;
    const current = (): KeyValueStore => {
      if (!store) throw new Error('no store is open');
      return store;
    };
    beforeEach(async () => {
      store = await open();
    });
    afterEach(async () => {
      await store?.close();
      store = undefined;
    });
    describe('range', () => {
      rangeCases(current, register);
    });
    describe('txn', () => {
      txnCases(current, register);
    });
    describe('watch', () => {
      watchCases(current, register);
    });
    describe('compaction and leases', () => {
      compactionAndLeaseCases(current, register);
    });
    describe('random operations', () => {
      randomCases(open, register, { numRuns: randomRuns, isRealEtcd, isOldEtcd });
    });
  });
}
