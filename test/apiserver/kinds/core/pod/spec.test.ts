import { createErrors, expectErrors, labelRule, nginxPod, strategyOf } from '../../support.ts';
import { podValidationCases } from '../../pod-rules.ts';

const pods = strategyOf('pods');

describe('a new Pod needs', () => {
  it('only a named container with an image', () => {
    expect(createErrors(pods, nginxPod)).toEqual([]);
  });

  it.each(podValidationCases)('%s', (_what, changes, errors) => {
    expectErrors(pods, nginxPod, changes, errors);
  });

  it('all violations fixed, which are reported together', () => {
    expectErrors(
      pods,
      nginxPod,
      [
        ['spec.containers.0.image', ''],
        ['spec.containers.0.ports.0.containerPort', 0],
        ['spec.hostname', 'A'],
      ],
      [
        'spec.containers[0].image: Required value',
        'spec.containers[0].ports[0].containerPort: Required value',
        `spec.hostname: Invalid value: "A": ${labelRule}`,
      ],
    );
  });
});
