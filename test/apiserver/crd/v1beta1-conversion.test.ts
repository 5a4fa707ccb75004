// Tests CRDs that an older server stored and that would now fail validation.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { conditionOf, CrdFixture, crd, isTrue } from '../../controllers/crd-fixture.ts';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
});
afterEach(() => fixture.close());

async function store(old: JsonObject): Promise<void> {
  const key = Buffer.from('/registry/customresourcedefinitions/widgets.example.com');
  const value = Buffer.from(JSON.stringify(old));
  await fixture.store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
}

describe('a legacy CRD', () => {
  it('has the NonStructuralSchema condition until its schema is fixed', async () => {
    const old = crd([{ schema: { properties: { a: {} } } }]);
    old.metadata['uid'] = 'u';
    old.spec['preserveUnknownFields'] = true;
    await store(old);
    const nonStructural = async (): Promise<JsonObject | undefined> =>
      conditionOf(await fixture.crd('widgets.example.com'), 'NonStructuralSchema');
    await fixture.until(async () => (await nonStructural()) !== undefined);
    expect(await nonStructural()).toMatchObject({
      status: 'True',
      reason: 'Violations',
      message:
        '[spec.preserveUnknownFields: Invalid value: true: must be false, ' +
        'spec.versions[0].schema.openAPIV3Schema.properties[a].type: Required value: must not be empty for specified object fields]',
    });
    await fixture.patchCrd('widgets.example.com', {
      preserveUnknownFields: false,
      versions: crd().spec['versions'],
    });
    await fixture.until(async () => (await nonStructural()) === undefined);
  });

  it('stored as v1beta1 is served as v1 and does not prune', async () => {
    const names = { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' };
    const a = { properties: { b: { type: 'string' } } };
    const old = {
      kind: 'CustomResourceDefinition',
      apiVersion: 'apiextensions.k8s.io/v1beta1',
      metadata: { name: 'widgets.example.com', uid: 'u' },
      spec: {
        group: 'example.com',
        version: 'v1',
        names,
        scope: 'Namespaced',
        validation: { openAPIV3Schema: { type: 'object', properties: { a } } },
        additionalPrinterColumns: [{ name: 'B', type: 'string', JSONPath: '.a.b' }],
        versions: [{ name: 'v1', served: true, storage: true }],
        conversion: { strategy: 'None' },
      },
      status: { conditions: null, acceptedNames: { plural: '', kind: '' }, storedVersions: ['v1'] },
    };
    await store(old);
    const read = (): Promise<JsonObject> => fixture.crd('widgets.example.com');
    await fixture.until(async () => isTrue(await read(), 'Established'));
    const found = await read();
    expect(found).toMatchObject({
      apiVersion: 'apiextensions.k8s.io/v1',
      spec: { versions: [{ additionalPrinterColumns: [{ jsonPath: '.a.b' }] }] },
    });
    expect(found['spec']).not.toHaveProperty('validation');
    expect(conditionOf(found, 'NonStructuralSchema')?.['message']).toBe(
      '[spec.preserveUnknownFields: Invalid value: true: must be false, ' +
        'spec.versions[0].schema.openAPIV3Schema.properties[a].type: Required value: must not be empty for specified object fields]',
    );
    const body = {
      ...(fixture.widget('a').body as JsonObject),
      a: { b: 'c', more: { d: 1 } },
      e: 2,
    };
    expect(await fixture.create({ ...fixture.widget('a'), body })).toMatchObject(body);
    expect(await fixture.get(fixture.widget('a'))).toMatchObject(body);
  });
});
