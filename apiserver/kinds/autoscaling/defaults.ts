// Defaults for an autoscaling/v2 HPA. Without metrics, it targets 80% CPU utilization.
import { cloneJson } from '../../apimachinery/json/json.ts';
import { defaultObject, defaults, itemDefaults } from '../validation/defaults.ts';
import { isEmpty } from '../../apimachinery/field-accessors.ts';
import { canonicalQuantity } from '../validation/quantities.ts';

const averageUtilization = 80;

const metricSourceDefaults = defaults({
  target: defaults({ value: canonicalQuantity, averageValue: canonicalQuantity }),
});
const metricDefaults = itemDefaults({
  object: metricSourceDefaults,
  pods: metricSourceDefaults,
  resource: metricSourceDefaults,
  external: metricSourceDefaults,
  containerResource: metricSourceDefaults,
});

const periodSeconds = 15;

const cpuMetric = {
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
};

export const hpaDefaults = defaults({
  spec: defaultObject({
    minReplicas: 1,
    metrics: (metrics) => metricDefaults(isEmpty(metrics) ? [cloneJson(cpuMetric)] : metrics),
    behavior: defaults({
      scaleUp: defaultObject({
        stabilizationWindowSeconds: 0,
        selectPolicy: 'Max',
        policies: [
          { type: 'Pods', value: 4, periodSeconds },
          { type: 'Percent', value: 100, periodSeconds },
        ],
      }),
      scaleDown: defaultObject({
        selectPolicy: 'Max',
        policies: [{ type: 'Percent', value: 100, periodSeconds }],
      }),
    }),
  }),
});
