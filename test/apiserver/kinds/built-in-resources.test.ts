import { readFileSync } from 'node:fs';
import { qualifiedName } from '../../../apiserver/apimachinery/api-error.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { column } from '../../../apiserver/kinds/columns/cells.ts';
import type { Kind } from '../../../apiserver/kinds/kind.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import { kinds } from '../../support/objects/kinds.ts';

const resources = builtInResources(kinds);
const findResource = (name: string, version = 'v1'): Resource => {
  const found = resources.find((item) => qualifiedName(item) === name && item.version === version);
  if (found === undefined) throw new Error(`no row ${name}`);
  return found;
};
const schemaFile = (name: string): unknown =>
  JSON.parse(readFileSync(new URL(`../../../schemas/${name}`, import.meta.url), 'utf8'));

describe('built-in resources', () => {
  it('serves every GA resource and nothing else', () => {
    const served = schemaFile('resources.json') as {
      version: string;
      group?: string;
      plural: string;
    }[];
    const expected = new Set(
      served
        .filter(({ version }) => !/alpha|beta/.test(version))
        .map(({ group, version, plural }) => `${group ?? ''}/${version}/${plural}`),
    );
    expect(new Set(resources.map((it) => `${it.group}/${it.version}/${it.plural}`))).toEqual(
      expected,
    );
  });

  it('names a schema that exists for every kind and subresource', () => {
    const { definitions } = schemaFile('kubernetes-types.json') as { definitions: object };
    const names = resources.flatMap((it) => [
      it.schema,
      ...Object.values(it.subresources).flatMap(({ schema }) => schema ?? []),
    ]);
    expect(names.filter((name) => !(name in definitions))).toEqual([]);
  });

  it('serves every kind of the table', () => {
    const names = new Set(resources.map((it) => qualifiedName(it)));
    expect(Object.keys(kinds).filter((name) => !names.has(name))).toEqual([]);
  });

  it('carries names, scope and verbs', () => {
    expect(findResource('pods')).toMatchObject({
      singular: 'pod',
      listKind: 'PodList',
      shortNames: ['po'],
      categories: ['all'],
      scope: 'Namespaced',
      hasGeneration: true,
    });
    expect(findResource('namespaces').verbs).toEqual([
      'create',
      'delete',
      'get',
      'list',
      'patch',
      'update',
      'watch',
    ]);
    expect(findResource('componentstatuses')).toMatchObject({
      verbs: ['get', 'list'],
      virtual: true,
    });
    expect(findResource('tokenreviews.authentication.k8s.io')).toMatchObject({
      verbs: ['create'],
      virtual: true,
    });
  });

  it('gives each kind its own storage path, shared by both Event groups', () => {
    const paths = resources.filter((it) => !it.virtual).map((it) => it.storage);
    const shared = new Map<string, Set<string>>();
    for (const { path, kind, apiVersion } of paths)
      shared.set(path, (shared.get(path) ?? new Set()).add(`${apiVersion} ${kind}`));
    expect([...shared].filter(([, kinds]) => kinds.size > 1)).toEqual([]);
    expect(findResource('events.events.k8s.io').storage).toMatchObject({
      path: 'events',
      apiVersion: 'v1',
    });
    expect(findResource('horizontalpodautoscalers.autoscaling').storage.apiVersion).toBe(
      'autoscaling/v2',
    );
  });

  it('has the storage paths of kube-apiserver', () => {
    expect(findResource('services').storage).toMatchObject({
      path: 'services',
      kubernetesPath: 'services/specs',
    });
    expect(findResource('nodes').storage.kubernetesPath).toBe('minions');
    expect(
      findResource('customresourcedefinitions.apiextensions.k8s.io').storage.kubernetesPath,
    ).toBe('apiextensions.k8s.io/customresourcedefinitions');
    expect(findResource('leases.coordination.k8s.io').storage.kubernetesPath).toBe('leases');
  });

  it('gives subresources their own kinds', () => {
    expect(findResource('deployments.apps').subresources['scale']).toMatchObject({
      kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
      schema: 'io.k8s.api.autoscaling.v1.Scale',
      verbs: ['get', 'patch', 'update'],
    });
    expect(findResource('pods').subresources['exec']).toMatchObject({
      verbs: ['connect'],
      schema: undefined,
    });
    expect(findResource('pods').subresources['eviction']?.kind.group).toBe('policy');
  });

  it('has warnings for deprecated resources', () => {
    expect(findResource('endpoints').deprecationWarning).toBe(
      'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
    );
    expect(findResource('services').deprecationWarning).toBeUndefined();
  });

  it('derives a resource from its Kind', () => {
    const kind: Kind = {
      shortNames: ['le'],
      columns: [column('Holder', 'Who has it.', 'spec.holderIdentity')],
      selectableFields: { 'spec.strategy': { whenUnset: 'none' } },
      returnsDeletedObject: true,
      validate: () => [],
    };
    const [served] = builtInResources({ 'runtimeclasses.node.k8s.io': kind });
    expect(served).toMatchObject({
      kind: 'RuntimeClass',
      shortNames: ['le'],
      columns: [{ name: 'Holder', type: 'string' }],
      returnsDeletedObject: true,
    });
    expect(served?.strategy).toBe(kind);
    expect(served?.selectableFields['spec.strategy']?.({})).toBe('none');
  });

  it('reads absent selectable fields as zero values', () => {
    const read = (name: string, path: string, object = {}): string | undefined =>
      findResource(name).selectableFields[path]?.(object);
    expect(read('pods', 'spec.nodeName')).toBe('');
    expect(read('pods', 'spec.hostNetwork')).toBe('false');
    expect(read('nodes', 'spec.unschedulable')).toBe('false');
    expect(read('jobs.batch', 'status.successful')).toBe('0');
    expect(read('jobs.batch', 'status.successful', { status: { succeeded: 3 } })).toBe('3');
    expect(read('events', 'source', { reportingComponent: 'kubelet' })).toBe('kubelet');
    expect(
      read('events.events.k8s.io', 'regarding.name', { involvedObject: { name: 'web' } }),
    ).toBe('web');
  });
});
