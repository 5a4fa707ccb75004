// Tests the annotations in which autoscaling/v1 carries the fields that only v2 has. One
// undecodable stored value would prevent a controller from listing any HPA.
import type { Json, JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
});
afterAll(() => fixture.close());

const v1 = { group: 'autoscaling', version: 'v1', resource: 'horizontalpodautoscalers' };
const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const withAnnotation = (name: string, part: string, value: Json): JsonObject => ({
  metadata: {
    name,
    annotations: { [`autoscaling.alpha.kubernetes.io/${part}`]: JSON.stringify(value) },
  },
  spec: { maxReplicas: 3, scaleTargetRef },
});
const ofPods = (targetAverageValue: Json): Json => [
  { type: 'Pods', pods: { metricName: 'hits', targetAverageValue } },
];
const byCpu = {
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } },
};

it.each<[string, string, Json]>([
  ['an invalid quantity', 'metrics', ofPods('1Ki5')],
  ['a non-string metric type', 'metrics', [{ type: 5 }]],
  ['a string as the behavior', 'behavior', 'fast'],
  ['conditions, which belong to the status', 'conditions', [{ type: 'A', status: 'True' }]],
])('drops an annotation with %s', async (_what, part, value) => {
  const name = `of-${part}-${JSON.stringify(value).length}`;
  const { object } = await fixture.request('create', {
    ...v1,
    body: withAnnotation(name, part, value),
  });
  expect(object.metadata.annotations).toBeUndefined();
  const asV2 = await fixture.request('get', { ...v1, version: 'v2', name });
  expect(asV2.object['spec']).toEqual({
    maxReplicas: 3,
    minReplicas: 1,
    scaleTargetRef,
    metrics: [byCpu],
  });
  expect(asV2.object['status']).toEqual({ desiredReplicas: 0, currentMetrics: null });
});

it('validates the metrics in the annotation', async () => {
  const body = withAnnotation('negative', 'metrics', ofPods('-1'));
  const { message } = await fixture.refusal('create', { ...v1, body });
  expect(message).toContain('spec.metrics[0].pods.target.averageValue: Invalid value: "-1"');
});

it('reads the behavior annotation in the format that kube-apiserver writes', async () => {
  const behavior = { ScaleUp: { StabilizationWindowSeconds: 30, SelectPolicy: 'Min' } };
  const name = 'exported';
  await fixture.request('create', { ...v1, body: withAnnotation(name, 'behavior', behavior) });
  const { object } = await fixture.request('get', { ...v1, version: 'v2', name });
  const scaleUp = { stabilizationWindowSeconds: 30, selectPolicy: 'Min' };
  expect(object['spec']).toMatchObject({ behavior: { scaleUp } });
});

it('ignores spec annotations in a status update', async () => {
  const name = 'steady';
  await fixture.request('create', { ...v1, body: withAnnotation(name, 'metrics', ofPods('5')) });
  const body = withAnnotation(name, 'metrics', ofPods('6'));
  const patch = { ...v1, name, body, contentType: 'application/merge-patch+json' };
  const { object } = await fixture.request('patch', { ...patch, subresource: 'status' });
  expect(JSON.stringify(object.metadata.annotations)).toContain(String.raw`\"5\"`);
  const asV2 = await fixture.request('get', { ...v1, version: 'v2', name });
  expect(asV2.object).toHaveProperty('spec.metrics.0.pods.target.averageValue', '5');
});
