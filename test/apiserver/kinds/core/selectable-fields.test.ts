// https://kubernetes.io/docs/concepts/overview/working-with-objects/field-selectors/#list-of-supported-fields
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { kinds } from '../../../support/objects/kinds.ts';
import { set } from '../support.ts';

const resources = builtInResources(kinds);
const fieldsOf = (name) => resources.find(({ plural }) => plural === name).selectableFields;

it.each([
  ['pods', 'spec.nodeName', ''],
  ['pods', 'spec.restartPolicy', ''],
  ['pods', 'spec.schedulerName', ''],
  ['pods', 'spec.serviceAccountName', ''],
  ['pods', 'spec.hostNetwork', 'false'],
  ['pods', 'status.phase', ''],
  ['pods', 'status.podIP', ''],
  ['pods', 'status.nominatedNodeName', ''],
  ['services', 'spec.clusterIP', ''],
  ['services', 'spec.type', ''],
])('%s can be selected by %s, which is %j if it is unset', (plural, path, unset) => {
  const object = {};
  set(object, path, 'a');
  expect([object, {}].map((each) => fieldsOf(plural)[path](each))).toEqual(['a', unset]);
});

it("a Pod's first address can be selected only as status.podIP", () => {
  const pod = { status: { podIPs: [{ ip: 'a' }, { ip: 'b' }] } };
  expect(['status.podIP', 'status.podIPs'].map((path) => fieldsOf('pods')[path](pod))).toEqual([
    'a',
    '',
  ]);
});
