// Tests the acceptance of a CRD's names while other CRDs are written.
import { StoreDecorator } from '../../../apiserver/storage/store-decorator.ts';
import type { Txn, TxnResult, WatchBatch, WatchQuery } from '../../../store/index.ts';
import { txnOf } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { conditionOf, CrdFixture, crd, crdResource, isTrue } from '../crd-fixture.ts';

class InterceptedStore extends StoreDecorator {
  /** Runs before each transaction that updates a CRD. */
  beforeUpdate: (name: string) => Promise<unknown> = () => Promise.resolve();
  /** The number of event-loop iterations by which each event is late. */
  watchDelay = 0;

  override async txn(txn: Txn): Promise<TxnResult> {
    const [write] = txn.success;
    const [compare] = txn.compare;
    const isUpdate = write?.type === 'put' && compare?.target === 'mod' && compare.number !== 0;
    const key = isUpdate ? Buffer.from(write.key).toString() : '';
    const name = key.split('/customresourcedefinitions/')[1];
    if (name !== undefined) await this.beforeUpdate(name);
    return this.store.txn(txn);
  }

  override async *watch(query: WatchQuery, signal: AbortSignal): AsyncGenerator<WatchBatch> {
    for await (const batch of this.store.watch(query, signal)) {
      for (let i = 0; i < this.watchDelay; i++) await new Promise(setImmediate);
      yield batch;
    }
  }
}

async function open() {
  const fixture = await new CrdFixture(undefined, (inner) => new InterceptedStore(inner)).open();
  onTestFinished(() => fixture.close());
  const namesAccepted = async (plural: string) =>
    conditionOf(await fixture.crd(`${plural}.example.com`), 'NamesAccepted')?.['status'];
  return {
    fixture,
    store: fixture.store as InterceptedStore,
    create: (plural: string, kind: string) =>
      fixture.create({ ...crdResource, body: crd([{}], { plural, kind, singular: plural }) }),
    /** Waits for the controller's first decision, and returns it. */
    decisionFor: async (plural: string) => {
      await fixture.until(async () => (await namesAccepted(plural)) !== undefined);
      return namesAccepted(plural);
    },
  };
}

describe('CrdEstablisher', () => {
  it('establishes a new CRD with one write, although another is created meanwhile', async () => {
    const { store, create, decisionFor } = await open();
    let attempts = 0;
    store.beforeUpdate = async (name) => {
      if (name === 'widgets.example.com' && ++attempts < 4)
        await create(`others${attempts}`, `Other${attempts}`);
    };
    await create('widgets', 'Widget');
    expect([await decisionFor('widgets'), attempts]).toEqual(['True', 1]);
  });

  it('accepts a name for only one of several new CRDs, although the cache is late', async () => {
    const { store, create, decisionFor } = await open();
    store.watchDelay = 5;
    const plurals = ['as', 'bs', 'cs', 'ds'];
    await Promise.all(plurals.map((plural) => create(plural, 'Widget')));
    const decisions = await Promise.all(plurals.map(decisionFor));
    expect(decisions.sort()).toEqual(['False', 'False', 'False', 'True']);
  });

  it('does not accept a freed name if a cluster reset restores its holder meanwhile', async () => {
    const { fixture, store, create, decisionFor } = await open();
    for (const plural of ['holders', 'waiters']) {
      await create(plural, 'Widget');
      await decisionFor(plural);
    }
    const resource = fixture.resource(crdResource);
    const key = Buffer.from(fixture.deps.layout.key(resource, undefined, 'holders.example.com'));
    const { value } = (await store.range({ key })).kvs[0]!;
    let isRestored = false;
    store.beforeUpdate = async (name) => {
      if (name !== 'waiters.example.com' || isRestored) return;
      await store.txn(txnOf([{ type: 'put', key, value }]));
      isRestored = true;
    };
    await store.txn(txnOf([{ type: 'delete', key }]));
    await fixture.until(() => Promise.resolve(isRestored));
    // The CRDs of a group are reconciled in sequence, so this waits for the contested write.
    await create('lasts', 'Last');
    await decisionFor('lasts');
    expect(await decisionFor('waiters')).toBe('False');
  });

  it('accepts a name that another CRD gives up without being deleted', async () => {
    const { fixture, decisionFor } = await open();
    await fixture.createCrd(crd([{}], { shortNames: ['wd'] }));
    const body = crd([{}], { plural: 'wardens', kind: 'Warden', shortNames: ['wd'] });
    await fixture.create({ ...crdResource, body });
    expect(await decisionFor('wardens')).toBe('False');
    await fixture.patchCrd('widgets.example.com', { names: { shortNames: ['wg'] } });
    await fixture.until(async () =>
      isTrue(await fixture.crd('wardens.example.com'), 'Established'),
    );
    expect(await decisionFor('wardens')).toBe('True');
  });
});
