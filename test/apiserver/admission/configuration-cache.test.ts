import { ConfigurationCache } from '../../../apiserver/admission/configuration-cache.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

const resource = 'validatingwebhookconfigurations';
const target = { resource, group: 'admissionregistration.k8s.io' };

it('ConfigurationCache compiles each revision once, and then answers synchronously', async () => {
  const fixture = await new RestFixture().open();
  onTestFinished(() => fixture.close());
  const compiled = [];
  function* compileObject({ metadata }) {
    compiled.push(metadata.name);
    yield;
    return metadata.name;
  }
  const open = (plural) =>
    new ConfigurationCache(fixture.deps.resources, fixture.deps.caches, plural, compileObject);
  const cache = open(resource);
  for (const names of [['b'], ['a', 'b']]) {
    await fixture.create({ ...target, body: { metadata: { name: names[0] } } });
    await fixture.settle();
    expect(await Promise.all([cache.all(), cache.all()])).toEqual([names, names]);
    expect(cache.all()).toEqual(names);
  }
  expect(compiled).toEqual(['b', 'a']);
  expect(open('unserved').all()).toEqual([]);
});
