// Tests that each way to protect an object from pruning is read from the live object.
import { fluxKustomization } from '../../../../checkers/repository/flux/flux-kustomization.ts';
import { localClient } from '../../../../apiserver/rest/local-client.ts';
import { apiServer } from '../../../../apiserver/apimachinery/user-info.ts';
import { DeliveryGraph } from '../../../../checkers/try/installers/gitops/reconcile/delivery-graph.ts';
import { Inventories } from '../../../../checkers/try/installers/gitops/reconcile/inventories.ts';
import { Pruning } from '../../../../checkers/try/installers/gitops/reconcile/pruning.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { configMap } from '../objects.ts';
import { kustomization } from './flux-objects.ts';

const manifestOf = (name, metadata) => configMap(name, {}, { namespace: 'default', ...metadata });
const dropped = manifestOf('dropped');
const delivery = {
  key: 'apps',
  // The delivery's own object must exist. A ConfigMap stands in for it, because it needs no CRD.
  manifest: manifestOf('apps'),
  manifests: [],
  objects: [],
  policy: fluxKustomization.policyOf(kustomization('apps', { prune: true })),
};

let fixture, client, pruning;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  client = localClient(fixture.deps, apiServer);
  await client.create(delivery.manifest);
  const trial = {
    client,
    cluster: { adminClient: () => client },
    nameOfManifest: ({ kind, metadata }) => ({ kind, ...metadata }),
    idle: async () => undefined,
    observe: async () => ({ entries: [] }),
    stepLog: { notChecked: [] },
  };
  const inventories = new Inventories(trial);
  inventories.open(delivery);
  pruning = new Pruning(new DeliveryGraph([]), inventories, [], trial);
});
afterEach(() => fixture.close());

const fluxPrune = (value) => ({ 'kustomize.toolkit.fluxcd.io/prune': value });
const argoOptions = (value) => ({ 'argocd.argoproj.io/sync-options': value });
const droppedKey = '/ConfigMap/default/dropped';

it.each([
  [{}, [droppedKey]],
  [{ annotations: fluxPrune('enabled') }, [droppedKey]],
  [{ annotations: fluxPrune('disabled') }, []],
  [{ labels: fluxPrune('disabled') }, []],
  [{ annotations: argoOptions('Delete=false') }, [droppedKey]],
  [{ annotations: argoOptions('Prune=false') }, []],
  [{ annotations: argoOptions('Replace=true,Prune=confirm') }, []],
])('a project that drops an object with %j deletes %j', async (metadata, keys) => {
  await client.create(manifestOf('dropped', metadata));
  expect(await pruning.pruneProject([dropped])).toEqual({ keys, errors: [] });
});

it.each([
  [{}, [droppedKey]],
  [{ annotations: fluxPrune('disabled') }, []],
  [{ labels: fluxPrune('disabled') }, []],
  [{ annotations: { 'kustomize.toolkit.fluxcd.io/reconcile': 'disabled' } }, []],
  [{ annotations: { 'kustomize.toolkit.fluxcd.io/ssa': 'Ignore' } }, []],
  [{ annotations: argoOptions('Prune=false') }, [droppedKey]],
])('a Kustomization that drops an object with %j deletes %j', async (metadata, keys) => {
  await client.create(manifestOf('dropped', metadata));
  expect(await pruning.prune(delivery, [dropped])).toEqual({ keys, errors: [] });
});
