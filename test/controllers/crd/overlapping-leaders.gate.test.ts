// Tests the CRD controllers of a former leader that keeps running beside those of its successor.
import { createControllerApi } from '../../../cluster/server/create-controller-api.ts';
import { alwaysLeading, type Leadership } from '../../../controllers/framework/leader-election.ts';
import { coreControllers, startControllers } from '../../../controllers/registry.ts';
import { StoreError, type KeyValueStore } from '../../../store/index.ts';
import { putOp, txnOf } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { withStoreLatency } from '../../support/stores/store-latency.ts';
import { conditionOf, CrdFixture, crd, crdResource, isTrue } from '../crd-fixture.ts';

/** Starts a term. Its leader never learns of a later one, but its fence then rejects its writes. */
async function startTerm(inner: KeyValueStore): Promise<Leadership> {
  const { revision } = await inner.txn(txnOf([putOp('term')]));
  const key = Buffer.from('term');
  const isCurrent = { key, target: 'mod', result: 'equal', number: revision } as const;
  return {
    ...alwaysLeading,
    fence: () => async (store, txn) => {
      const outer = await store.txn({ ...txnOf([{ type: 'txn', txn }]), compare: [isCurrent] });
      const [result] = outer.responses;
      if (result?.type !== 'txn') throw new StoreError('not-leader');
      return { succeeded: result.succeeded, responses: result.responses, revision: outer.revision };
    },
  };
}

class ElectingFixture extends CrdFixture {
  protected override startControllers(): Promise<void> {
    return Promise.resolve();
  }

  /** Starts the controllers of a new leader, and returns what stops them. */
  async elect(): Promise<AbortController> {
    const stop = new AbortController();
    const api = createControllerApi(this.deps);
    const signal = AbortSignal.any([this.signal, stop.signal]);
    const leadership = await startTerm(this.store);
    await startControllers({ api, signal, leadership }, coreControllers);
    return stop;
  }
}

it('two overlapping leaders never accept the same name for two CRDs', async () => {
  const fixture = await new ElectingFixture(undefined, withStoreLatency).open();
  onTestFinished(() => fixture.close());
  const names = ['wardens.example.com', 'widgets.example.com'];
  const create = (plural: string) =>
    fixture.create({ ...crdResource, body: crd([{}], { plural, kind: 'Widget' }) });
  const states = () => Promise.all(names.map((name) => fixture.crd(name)));
  let leader = await fixture.elect();
  for (let round = 0; round < 18; round++) {
    await Promise.all([create('widgets'), create('wardens')]);
    // The new leader sees the CRDs in name order; the former one sees them in creation order.
    const former = leader;
    leader = await fixture.elect();
    await fixture.until(async () =>
      (await states()).every((state) => conditionOf(state, 'Established') !== undefined),
    );
    expect((await states()).filter((state) => isTrue(state, 'Established'))).toHaveLength(1);
    former.abort();
    for (const name of names) await fixture.request('delete', { ...crdResource, name });
    await fixture.until(async () => (await fixture.list(crdResource)).names.length === 0);
  }
});
