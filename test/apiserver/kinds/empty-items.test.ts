// A request body can hold half a million `{}` items, so their number is limited before defaulting.
import { describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { schedulingWarnings } from '../../../apiserver/kinds/core/pod/scheduling-warnings.js';
import { maxWarnings } from '../../../apiserver/kinds/core/pod/port-warnings.js';
import { objectOf, strategyOf } from './support.js';

const items = (count: number): JsonObject[] => Array.from({ length: count }, () => ({}));

const withDefaults = (kind: string, plural: string, spec: JsonObject) => () => {
  strategyOf(plural).applyDefaults?.(objectOf(kind, 'a', { spec }));
};

describe('rejects objects that would exceed the storage limit after defaulting', () => {
  it('too many containers', () => {
    const spec = (count: number) => ({ initContainers: items(count) });
    expect(withDefaults('Pod', 'pods', spec(10_000))).not.toThrow();
    expect(withDefaults('Pod', 'pods', spec(10_001))).toThrow('too large');
    const template = { spec: spec(10_001) };
    expect(withDefaults('Deployment', 'deployments.apps', { template })).toThrow('too large');
  });

  it('too many volumeClaimTemplates in a StatefulSet', () => {
    const spec = { volumeClaimTemplates: items(10_001) };
    expect(withDefaults('StatefulSet', 'statefulsets.apps', spec)).toThrow('too large');
  });

  it('too many names in a ResourceList', () => {
    const overhead = Object.fromEntries(items(50_001).map((_, at) => [`a/${at}`, '1']));
    expect(withDefaults('Pod', 'pods', { overhead })).toThrow('too large');
  });
});

it('limits the number of warnings for unnamed imagePullSecrets', () => {
  const warnings = schedulingWarnings({ imagePullSecrets: items(10_000) }, 'spec');
  expect(warnings.length).toBeLessThanOrEqual(2 * maxWarnings);
  expect(warnings).toContain('spec.imagePullSecrets[0].name: invalid empty name ""');
});
