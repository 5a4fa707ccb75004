import { inApplyOrder, isEstablished, namesConflictOf } from '../../../client/apply/apply-order.ts';
import { openFixture } from '../../controllers/restart-fixture.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { configMap, namespace } from '../../support/objects/objects.ts';
import { serving, widget, widgetCrd } from '../../support/objects/owners.ts';
import { failWith, openApplyFixture } from './apply-fixture.ts';

const crdWith = (spec) => ({ ...widgetCrd, spec: { ...widgetCrd.spec, ...spec } });
const inShop = configMap('a', {}, { namespace: 'shop' });

/** No controller establishes a CRD among the manifests. */
async function openAfter(manifests, options) {
  const fixture = await openApplyFixture();
  const applier = fixture.applier(options);
  for (const manifest of manifests) await applier.apply(manifest);
  return { fixture, applier };
}

it('inApplyOrder moves Namespaces and then CRDs to the front', () => {
  const others = [
    configMap('a'),
    ...['Namespace', widgetCrd.kind].map((kind) => ({ ...widget('a'), kind })),
    { ...widgetCrd, kind: 'Other' },
  ];
  const sorted = inApplyOrder([...others, widgetCrd, namespace('a')].map((object) => ({ object })));
  expect(sorted.map(({ object }) => object)).toEqual([namespace('a'), widgetCrd, ...others]);
});

it.each([
  [{ type: 'Established', status: 'True' }, true],
  [{ type: 'Established', status: 'False', message: 'a' }, false],
  [{ type: 'NamesAccepted', status: 'True', message: 'a' }, false],
  [{ type: 'NamesAccepted', status: 'False' }, false],
])('a CRD with the condition %j has no conflict to report', (condition, established) => {
  const crd = { ...widgetCrd, status: { conditions: [condition] } };
  expect([isEstablished(crd), namesConflictOf(crd)]).toEqual([established, undefined]);
});

describe('Applier', () => {
  it('gives the namespace of -n only to a namespaced object', async () => {
    const { fixture, applier } = await openAfter([], { namespace: 'shop' });
    expect(await applier.applyAndLocate(namespace('shop', { namespace: 'a' }))).toEqual({
      line: 'namespace/shop created',
    });
    expect(await applier.applyAndLocate(configMap('a'))).toEqual({
      line: 'configmap/a created',
      namespace: 'shop',
    });
    expect(await fixture.apply(namespace('shop'))).toBe('unchanged');
  });

  it('requires a name', async () => {
    const { applier } = await openAfter([configMap('a', {}, { generateName: 'a' })]);
    await expect(applier.apply(configMap(undefined, {}, { generateName: 'a' }))).rejects.toThrow(
      'cannot use generateName',
    );
    await expect(applier.apply(configMap())).rejects.toThrow(/^(?!.*generateName).*name/);
  });

  it('rejects an unknown field by default', async () => {
    const fixture = await openApplyFixture();
    const manifest = { ...configMap('a'), typo: 1 };
    await expect(fixture.apply(manifest)).rejects.toThrow('unknown field "typo"');
    expect(await fixture.apply(manifest, { validate: 'warn' })).toBe('created');
  });
});

describe('a dry run of an object that needs an earlier one', () => {
  it.each([
    ['namespace', namespace('shop'), inShop, 'configmap/a', 'shop'],
    ['CRD', widgetCrd, widget('a'), 'widget.example.com/a', 'default'],
    [
      'CRD',
      crdWith({ scope: 'Cluster', ...serving('v1').spec }),
      widget('a'),
      'widget.example.com/a',
      undefined,
    ],
  ])('checks it offline if its %s is new', async (missing, first, second, label, namespace) => {
    const { fixture, applier } = await openAfter([first], { dryRun: 'server' });
    const checkOffline = jest.fn();
    const line = `${label} created (dry run)`;
    expect(await applier.applyAndLocate(second, checkOffline)).toEqual({ line, namespace });
    expect(checkOffline.mock.calls).toEqual([[missing === 'CRD' ? first : undefined]]);
    expect(fixture.warnings).toEqual([
      `${label} was not validated: its ${missing} does not exist yet`,
    ]);
  });

  it('has no warning on the client', async () => {
    const { fixture } = await openAfter([widgetCrd, widget('a')], { dryRun: 'client' });
    expect(fixture.warnings).toEqual([]);
  });

  it.each([
    ['another error', namespace('shop'), 'shop', 403, 'server'],
    ['a namespace that exists', namespace('default'), 'default', 404, 'server'],
    ['a namespace that is not in the set', configMap('shop'), 'shop', 404, 'server'],
    ['a real write', namespace('shop'), 'shop', 404, 'none'],
  ])('does not excuse %s', async (_, first, name, code, dryRun) => {
    const { fixture, applier } = await openAfter([first], { dryRun });
    for (const label of ['POST', 'POST dry']) fixture.intercept(label, failWith(code));
    await expect(applier.apply(configMap('a', {}, { namespace: name }))).rejects.toMatchObject({
      code,
    });
  });

  it.each([
    { kind: 'Gadget' },
    { apiVersion: 'example.org/v1' },
    { apiVersion: 'example.com/v2' },
    { apiVersion: 'example.com/v3' },
  ])('fails for %j, which the CRD does not serve', async (type) => {
    const { applier } = await openAfter([crdWith(serving('v1').spec)], { dryRun: 'server' });
    await expect(applier.apply({ ...widget('a'), ...type })).rejects.toThrow('no kind');
  });
});

describe('an object whose CRD is in the same set', () => {
  it('is created once the CRD is established', async () => {
    const controllers = await openFixture();
    controllers.stop();
    const fixture = await openApplyFixture(controllers.rest);
    fixture.onPause = () => controllers.restart();
    const applier = fixture.applier();
    await applier.apply(widgetCrd);
    expect(await applier.apply(widget('a'))).toBe('widget.example.com/a created');
  });

  it("fails with the reason if the CRD's names are taken", async () => {
    const { fixture, applier } = await openAfter([widgetCrd]);
    const body = await fixture.other.get(widgetCrd);
    body.status.conditions = [{ type: 'NamesAccepted', status: 'False', message: 'in use' }];
    await fixture.rest.request('update', {
      group: 'apiextensions.k8s.io',
      resource: 'customresourcedefinitions',
      name: body.metadata.name,
      subresource: 'status',
      body,
    });
    await expect(applier.apply(widget('a'))).rejects.toThrow(
      'CustomResourceDefinition widgets.example.com: in use',
    );
  });

  it('fails after 30 seconds, and the next one at once', async () => {
    const { fixture, applier } = await openAfter([widgetCrd]);
    const now = jest.spyOn(Date, 'now').mockImplementation(() => fixture.pauseCount * 10_000);
    onTestFinished(() => now.mockRestore());
    for (const name of ['a', 'b'])
      await expect(applier.apply(widget(name))).rejects.toThrow('no kind Widget');
    expect(fixture.pauseCount).toBe(4);
  });
});
