// The rules are those of each kind's status strategy in kube-apiserver.
import {
  fieldsIgnoredByStatus,
  metadataWrittenByStatus,
} from '../../../apiserver/rest/status-fields.ts';

const identity = 'name generateName uid deletionGracePeriodSeconds';
const all = `labels annotations finalizers ownerReferences ${identity} deletionTimestamp`;

it.each([
  ['services', all, 'spec'],
  ['certificatesigningrequests', all, 'spec status.conditions'],
  ['customresourcedefinitions', all, 'spec'],
  ['deployments', all.replace('labels ', ''), 'spec metadata.labels'],
  [
    'pods',
    `labels annotations finalizers ${identity}`,
    'spec metadata.ownerReferences metadata.deletionTimestamp',
  ],
  ['apiservices', `${identity} deletionTimestamp`, 'spec metadata'],
  ['servicecidrs', identity, 'spec metadata'],
  ['resourceclaims', identity, 'spec metadata'],
  ['devicetaintrules', identity, 'spec metadata'],
  ['flowschemas', '', 'spec metadata'],
  ['prioritylevelconfigurations', '', 'spec metadata'],
])('the status of %s takes the metadata %j, and does not own %j', (plural, written, ignored) => {
  expect([
    metadataWrittenByStatus(plural).join(' '),
    fieldsIgnoredByStatus(plural).join(' '),
  ]).toEqual([written, ignored]);
});
