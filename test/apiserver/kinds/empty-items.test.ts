// A body has room for half a million `{}`. What each of them costs is bounded before they are looked at one by one.
import { describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { placementWarnings } from '../../../apiserver/kinds/core/pod/scheduling-warnings.js';
import { warningsMax } from '../../../apiserver/kinds/core/pod/port-warnings.js';
import { objectOf, strategyOf } from './support.js';

const items = (count: number): JsonObject[] => Array.from({ length: count }, () => ({}));

const withDefaults = (kind: string, plural: string, spec: JsonObject) => () => {
  strategyOf(plural).applyDefaults?.(objectOf(kind, 'a', { spec }));
};

describe('more than the store takes, once its defaults are filled in, is too large', () => {
  it('containers', () => {
    const spec = (count: number) => ({ initContainers: items(count) });
    expect(withDefaults('Pod', 'pods', spec(10_000))).not.toThrow();
    expect(withDefaults('Pod', 'pods', spec(10_001))).toThrow('too large');
    const template = { spec: spec(10_001) };
    expect(withDefaults('Deployment', 'deployments.apps', { template })).toThrow('too large');
  });

  it('claims of a StatefulSet', () => {
    const spec = { volumeClaimTemplates: items(10_001) };
    expect(withDefaults('StatefulSet', 'statefulsets.apps', spec)).toThrow('too large');
  });

  it('names in a resource list', () => {
    const overhead = Object.fromEntries(items(50_001).map((_, at) => [`a/${at}`, '1']));
    expect(withDefaults('Pod', 'pods', { overhead })).toThrow('too large');
  });
});

it('secrets without a name are warned of as often as an answer has room for', () => {
  const warnings = placementWarnings({ imagePullSecrets: items(10_000) }, 'spec');
  expect(warnings.length).toBeLessThanOrEqual(2 * warningsMax);
  expect(warnings).toContain('spec.imagePullSecrets[0].name: invalid empty name ""');
});
