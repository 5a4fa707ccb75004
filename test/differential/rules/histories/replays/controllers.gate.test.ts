import { optionalControllers } from '../../../../../controllers/registry.ts';
import { comparedControllers } from '../topics/controllers.ts';
import { testRecording } from './test-recording.ts';

testRecording('controllers');

it('each default controller runs beside that of kube-controller-manager, or has a reason', () => {
  const exceptions = {
    'kube-apiserver does this': ['flowschema-status-controller', 'event-cleaner', 'compactor'],
    'it waits for an hour or more': [
      'legacy-serviceaccount-token-cleaner-controller',
      'certificatesigningrequest-cleaner-controller',
    ],
    'it is off before 1.37': [
      'podcertificaterequest-cleaner-controller',
      'kube-apiserver-serving-clustertrustbundle-publisher-controller',
      'storage-version-migrator-controller',
    ],
  };
  const listed = [...Object.keys(comparedControllers), ...Object.values(exceptions).flat()];
  expect(listed.sort()).toEqual(optionalControllers.map(({ name }) => name).sort());
});
