// The cases follow "Runtime Class" and "Pod Overhead" in the Kubernetes documentation.
import {
  offlineRuntimeClass,
  runtimeClass,
} from '../../../../apiserver/admission/plugins/runtime-class.ts';
import { lookupsOf, runAdmission, withoutMutation } from './admit.ts';

const overhead = { cpu: '1', memory: '1Ki' };
const toleration = { key: 'gpu', operator: 'Exists' };
const { getEntry } = lookupsOf({
  'runtimeclasses/plain': {},
  'runtimeclasses/free': { overhead: {} },
  'runtimeclasses/heavy': { overhead: { podFixed: overhead } },
  'runtimeclasses/zonal': { scheduling: { nodeSelector: { zone: 'a' } } },
  'runtimeclasses/gpu': { scheduling: { tolerations: [toleration] } },
});
const create = (runtimeClassName, spec, plugin = runtimeClass(getEntry)) =>
  runAdmission(plugin, 'CREATE pods', { object: { spec: { runtimeClassName, ...spec } } });
const tolerating = (count) => ({ tolerations: Array(count).fill(toleration) });
const mismatch = "Pod's Overhead doesn't match RuntimeClass's defined Overhead";
const undeclared = 'Pod Overhead set without corresponding RuntimeClass defined Overhead';

describe('RuntimeClass', () => {
  it.each([
    ['plain', {}, {}],
    ['free', {}, {}],
    ['heavy', {}, { overhead }],
    ['heavy', { overhead: { cpu: '1000m', memory: '1024' } }, { overhead }],
    ['zonal', { nodeSelector: { disk: 'ssd' } }, { nodeSelector: { disk: 'ssd', zone: 'a' } }],
    ['zonal', { nodeSelector: { zone: 'a' } }, { nodeSelector: { zone: 'a' } }],
    ['gpu', tolerating(249), tolerating(1)],
    ['gpu', tolerating(250), tolerating(251)],
  ])('applies the class %s, case %#', async (runtimeClassName, spec, expected) => {
    const { object, inputs } = await create(runtimeClassName, spec);
    expect(object.spec).toStrictEqual({ runtimeClassName, ...expected });
    expect(inputs).toContain(`runtimeclasses/${runtimeClassName}`);
  });

  it.each([
    ['gone', {}, 'RuntimeClass "gone" not found'],
    ['', { overhead }, undeclared],
    ['plain', { overhead }, undeclared],
    ['free', { overhead }, mismatch],
    ['heavy', { overhead: { cpu: '1' } }, mismatch],
  ])('rejects the class %j with %j in either phase', async (name, spec, message) => {
    for (const plugin of [runtimeClass(getEntry), withoutMutation(runtimeClass(getEntry))])
      expect((await create(name, spec, plugin)).verdict).toBe(`pod rejected: ${message}`);
    expect(offlineRuntimeClass.admit({ spec: { ...spec, runtimeClassName: name } })).toBe(
      name === '' ? message : undefined,
    );
  });

  it('rejects a conflicting node selector', async () => {
    expect((await create('zonal', { nodeSelector: { zone: 'b' } })).verdict).toBe(
      'conflict: runtimeClass.scheduling.nodeSelector[zone] = a; pod.spec.nodeSelector[zone] = b',
    );
  });
});
