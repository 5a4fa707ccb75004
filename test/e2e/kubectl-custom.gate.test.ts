// Tests kubectl with custom resources, where its requests depend on the OpenAPI documents.
import { KubectlFixture } from './kubectl-fixture.ts';

const crd = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size: {type: integer}
              parts: {type: array, items: {type: string}}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
`;

const widget = (spec: string): string => `
apiVersion: example.com/v1
kind: Widget
metadata: {name: w}
spec: {${spec}}
`;

let fixture: KubectlFixture;
beforeAll(async () => {
  fixture = await KubectlFixture.open();
  const { ok, feed } = fixture.cluster;
  await feed(crd).ok`apply -f -`;
  await ok`wait --for=condition=Established crd/widgets.example.com`;
});
afterAll(() => fixture.close());

describe('kubectl apply of a custom resource', () => {
  it('updates an existing object', async () => {
    const { ok, feed } = await fixture.namespace();
    await feed(widget('size: 1, parts: [a, b]')).ok`apply -f -`;
    expect(await feed(widget('size: 2, parts: [c]')).ok`apply -f -`).toBe(
      'widget.example.com/w configured\n',
    );
    expect(await feed(widget('parts: [c]')).ok`apply -f -`).toBe(
      'widget.example.com/w configured\n',
    );
    expect(await ok`get widget w -o jsonpath={.spec}`).toBe('{"parts":["c"]}');
  });

  it('updates an existing object server-side, and switches between modes', async () => {
    const { ok, feed } = await fixture.namespace();
    for (const size of ['1', '2'])
      expect(await feed(widget(`size: ${size}`)).ok`apply --server-side -f -`).toBe(
        'widget.example.com/w serverside-applied\n',
      );
    await feed(widget('size: 3')).ok`apply -f -`;
    await feed(widget('size: 4')).ok`apply --server-side -f -`;
    expect(await ok`get widget w -o jsonpath={.spec}`).toBe('{"size":4}');
  });
});

describe('kubectl explain of a custom resource', () => {
  it('shows the standard object fields along with the CRD schema', async () => {
    const { ok } = fixture.cluster;
    const whole = await ok`explain widgets`;
    expect(whole).toMatch(/ {4}APIVersion defines the versioned schema /);
    expect(whole).toMatch(/^ {2}metadata\t<ObjectMeta>\n {4}Standard object's metadata\. /m);
    expect(whole).toMatch(/^ {2}spec\t<Object>\n {4}<no description>$/m);
    expect(await ok`explain widgets.metadata.creationTimestamp`).toContain(
      'CreationTimestamp is a timestamp ',
    );
    expect(await ok`explain widgets.spec --recursive`).toMatch(/^ {2}parts\t<\[\]string>$/m);
  });
});
