import { NodeGraph } from '../../../../../apiserver/auth/authorization/node/node-graph.ts';
import { secretsOfVolume } from '../../../../../apiserver/auth/authorization/node/volume-secrets.ts';
import { RefCountedEdges } from '../../../../../apiserver/auth/authorization/node/ref-counted-edges.ts';
import { onTestFinished } from '../../../../support/cleanup.ts';

let graph;
beforeEach(() => {
  graph = new NodeGraph();
});

const setPod = (name, nodeName, ...claims) =>
  graph.setPod(`shop/${name}`, {
    metadata: { name, namespace: 'shop' },
    spec: {
      nodeName,
      volumes: claims.map((claimName) => ({ persistentVolumeClaim: { claimName } })),
    },
  });
const setVolume = (name, claim, source) =>
  graph.setVolume(name, {
    spec: { claimRef: claim && { namespace: 'shop', name: claim }, ...source },
  });
const nodesOf = (plural, path) => ['m', 'n'].filter((node) => graph.isRelated(node, plural, path));

describe('NodeGraph', () => {
  it.each([
    ...['cephfs', 'cinder', 'flexVolume', 'iscsi', 'rbd', 'scaleIO', 'storageos'].map((source) => [
      source,
      'secretRef',
      ['n'],
    ]),
    ...['nodePublish', 'nodeStage', 'nodeExpand'].map((step) => ['csi', `${step}SecretRef`, ['n']]),
    ['csi', 'controllerPublishSecretRef', []],
  ])("gives the Secret in a volume's %s.%s to the nodes %j", (source, field, nodes) => {
    setPod('a', 'n', 'data');
    setPod('b', 'm', 'other');
    setVolume('other', 'other');
    setVolume('disk', 'data', { [source]: { [field]: { name: 'key' } } });
    expect([nodesOf('secrets', 'shop/key'), nodesOf('configmaps', 'shop/key')]).toEqual([
      nodes,
      [],
    ]);
    setVolume('disk', 'data', { [source]: { [field]: { name: 'key', namespace: 'infra' } } });
    expect([nodesOf('secrets', 'infra/key'), nodesOf('secrets', 'shop/key')]).toEqual([nodes, []]);
  });

  it.each([
    ['the volume is released', () => setVolume('disk', undefined), []],
    ['the volume is deleted', () => graph.setVolume('disk', undefined), []],
    ['the Pod is deleted', () => graph.setPod('shop/a', undefined), []],
    ['the Pod uses another claim', () => setPod('a', 'n', 'logs', 'other'), []],
    ['the Pod moves', () => setPod('a', 'm', 'logs', 'data'), ['m']],
  ])('withdraws a volume and its Secret when %s', (_, change, nodes) => {
    const read = () => [nodesOf('persistentvolumes', 'disk'), nodesOf('secrets', 'infra/key')];
    setPod('a', 'n', 'logs');
    setPod('a', 'n', 'logs', 'data');
    setVolume('disk', 'data', { azureFile: { secretNamespace: 'infra', secretName: 'key' } });
    expect(read()).toEqual([['n'], ['n']]);
    change();
    expect(read()).toEqual([nodes, nodes]);
  });

  it('follows a Pod that replaces its only reference', () => {
    for (const claim of ['old', 'new']) setPod('a', 'n', claim);
    expect(nodesOf('persistentvolumeclaims', 'shop/old')).toEqual([]);
    expect(nodesOf('persistentvolumeclaims', 'shop/new')).toEqual(['n']);
  });

  it('relates a Pod and a VolumeAttachment only to their node, until they are deleted', () => {
    const read = () => [nodesOf('pods', 'shop/a'), nodesOf('volumeattachments', 'a')];
    setPod('a', 'n');
    graph.setNodeScopedObject('volumeattachments/a', { spec: { nodeName: 'm' } });
    expect(read()).toEqual([['n'], ['m']]);
    graph.setPod('shop/a', undefined);
    graph.setNodeScopedObject('volumeattachments/a', undefined);
    expect(read()).toEqual([[], []]);
  });
});

it('an object without a node is related to none, and a volume without Secrets lists none', () => {
  setPod('a', '');
  graph.setNodeScopedObject('resourceslices/a', {});
  expect([
    graph.isRelated('', 'pods', 'shop/a'),
    graph.isRelated('', 'resourceslices', 'a'),
  ]).toEqual([false, false]);
  expect(secretsOfVolume({ spec: { csi: {} } })).toEqual([]);
});

it('a mirror Pod gives its node no access to what it references', () => {
  graph.setPod('shop/a', {
    metadata: { namespace: 'shop', annotations: { 'kubernetes.io/config.mirror': '' } },
    spec: { nodeName: 'n', serviceAccountName: 'a' },
  });
  expect([nodesOf('pods', 'shop/a'), nodesOf('serviceaccounts', 'shop/a')]).toEqual([['n'], []]);
});

it('a Secret is not taken for a claim whose path is the end of its key', () => {
  setVolume('disk', 'data');
  graph.setPod('the-other-work-shop/a', {
    metadata: { namespace: 'the-other-work-shop' },
    spec: { nodeName: 'n', imagePullSecrets: [{ name: 'data' }] },
  });
  expect(nodesOf('persistentvolumes', 'disk')).toEqual([]);
});

it("a Pod's update that keeps its references touches no edge", () => {
  setPod('a', 'n', 'logs', 'data');
  const remove = jest.spyOn(RefCountedEdges.prototype, 'remove');
  onTestFinished(() => remove.mockRestore());
  setPod('a', 'n', 'logs', 'data');
  expect(remove).not.toHaveBeenCalled();
});
