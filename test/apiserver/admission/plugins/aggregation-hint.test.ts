import { aggregationHint } from '../../../../apiserver/admission/plugins/aggregation-hint.ts';
import { runAdmission } from './admit.ts';

const proxied = { spec: { service: { name: 'a' } } };

it.each([
  [{}, proxied, [expect.stringContaining('--enable-aggregation')]],
  [proxied, proxied, []],
  [{}, {}, []],
])(
  'an APIService that changes from %j to %j gets a hint only for a new Service',
  async (oldObject, object, expected) => {
    expect(
      (
        await runAdmission(aggregationHint, 'UPDATE apiservices.apiregistration.k8s.io', {
          oldObject,
          object,
        })
      ).warnings,
    ).toEqual(expected);
  },
);
