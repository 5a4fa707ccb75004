// A registry's tag may start with `v`, which Helm and Flux treat differently.
import { ChartStore } from '../../../../checkers/repository/downloads/chart-store.ts';
import { parseVersion } from '../../../../checkers/repository/helm/remote-chart.ts';
import { resolveOptions } from '../../../../checkers/try/input/options.ts';
import { writeFiles } from '../run-try.ts';
import { describeWithRegistry, useHelmRepository, useRegistry } from './chart-servers.ts';

describeWithRegistry('ChartStore with the tags 1.0.0 and v3.0.0', () => {
  const versions = ['1.0.0', 'v3.0.0'];
  const registry = useRegistry(useHelmRepository(versions), versions);
  const newStore = () =>
    new ChartStore(
      resolveOptions({ path: '.', download: true, chartCache: writeFiles({}) }, String),
      writeFiles({}),
    );
  const web = (version: string, isTag = false) => ({
    repository: registry.url,
    name: 'web',
    version: parseVersion(version),
    isTag,
  });

  it('does not take the cached 1.0.0 for the tag v1.0.0', async () => {
    const store = newStore();
    await store.resolve(web('1.0.0', true));
    await expect(store.resolve(web('v1.0.0', true))).rejects.toThrow('does not exist');
  });

  it('resolves a range to a tag with a v, and knows that another range is empty', async () => {
    expect((await newStore().resolve(web('3.x'))).description).toContain('web v3.0.0');
    await expect(newStore().resolve(web('9.x'))).rejects.toThrow('does not exist');
  });
});
