import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry, compareVersions } from '../../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import { kinds } from '../../support/objects/kinds.ts';

const builtIn = (): ResourceRegistry => new ResourceRegistry(builtInResources(kinds));

function custom(group: string, version: string, plural = 'widgets'): Resource {
  const [like] = builtInResources(kinds);
  return { ...like!, group, version, plural, kind: 'Widget', isCustom: true };
}

describe('resource registry', () => {
  it('finds a resource by its URL parts and by its kind', () => {
    const resources = builtIn();
    expect(resources.find('apps', 'v1', 'deployments')?.kind).toBe('Deployment');
    expect(resources.findKind('', 'v1', 'Pod')?.plural).toBe('pods');
    expect(resources.find('apps', 'v2', 'deployments')).toBeUndefined();
    expect(resources.find('', 'v1', 'deployments')).toBeUndefined();
  });

  it('lists groups in upstream order, custom ones after them by name', () => {
    const resources = builtIn();
    resources.put([custom('test.com', 'v1'), custom('bar.com', 'v1')]);
    const names = resources.groups().map(({ name }) => name);
    expect(names.slice(0, 3)).toEqual(['apiregistration.k8s.io', '', 'apps']);
    expect(names.slice(-2)).toEqual(['bar.com', 'test.com']);
  });

  it('puts the preferred version first', () => {
    const resources = builtIn();
    resources.put([custom('x.io', 'v1beta1'), custom('x.io', 'v1'), custom('x.io', 'v2alpha1')]);
    const versionsOf = (group: string): readonly string[] | undefined =>
      resources.groups().find(({ name }) => name === group)?.versions;
    expect(versionsOf('autoscaling')).toEqual(['v2', 'v1']);
    expect(versionsOf('x.io')).toEqual(['v1', 'v1beta1', 'v2alpha1']);
  });

  it('increments its generation on each change, but not on a no-op removal', () => {
    const resources = builtIn();
    const before = resources.generation;
    resources.put([custom('x.io', 'v1'), custom('x.io', 'v2')]);
    expect(resources.generation).toBe(before + 1);
    resources.remove('x.io', 'widgets');
    expect(resources.generation).toBe(before + 2);
    expect(resources.find('x.io', 'v2', 'widgets')).toBeUndefined();
    expect(resources.groups().some(({ name }) => name === 'x.io')).toBe(false);
    resources.remove('x.io', 'widgets');
    expect(resources.generation).toBe(before + 2);
  });

  it('replaces a resource with the same group, version and plural', () => {
    const resources = builtIn();
    resources.put([custom('x.io', 'v1')]);
    resources.put([{ ...custom('x.io', 'v1'), kind: 'Gadget' }]);
    expect(resources.version('x.io', 'v1').map(({ kind }) => kind)).toEqual(['Gadget']);
  });

  it('ranks versions as kube-aggregator does', () => {
    const versions = ['foo1', 'v1alpha1', 'v10beta3', 'v3beta1', 'v1', 'v10', 'v11beta2', 'v2'];
    expect(versions.sort(compareVersions)).toEqual([
      'v10',
      'v2',
      'v1',
      'v11beta2',
      'v10beta3',
      'v3beta1',
      'v1alpha1',
      'foo1',
    ]);
  });
});
