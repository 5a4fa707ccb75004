// Warns when an APIService names a Service but the server runs without --enable-aggregation, so
// that the Service would get no requests.
import { isSet } from '../../apimachinery/field-accessors.ts';
import type { AdmissionPlugin } from '../chain.ts';

export const aggregationHint: AdmissionPlugin = {
  name: 'AggregationHint',
  resources: ['apiservices.apiregistration.k8s.io'],
  validate: ({ object, oldObject, warn }) => {
    if (isSet(object, 'spec', 'service') && !isSet(oldObject, 'spec', 'service'))
      warn(
        'spec.service: requests are not forwarded unless the server runs with --enable-aggregation',
      );
  },
};
