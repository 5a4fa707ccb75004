import { storageObjectInUseProtection } from '../../../../apiserver/admission/plugins/storage-object-in-use-protection.ts';
import { admit } from './admit.ts';

it.each([
  ['persistentvolumeclaims', 'pvc'],
  ['persistentvolumes', 'pv'],
  ['volumeattributesclasses.storage.k8s.io', 'vac'],
])('only new %s get the finalizer %s-protection, and only once', async (resource, prefix) => {
  const metadata = { finalizers: ['own'] };
  const write = (operation) =>
    admit(
      [storageObjectInUseProtection, storageObjectInUseProtection],
      `${operation} ${resource}`,
      { object: { metadata } },
    );
  await write('UPDATE');
  expect(metadata.finalizers).toEqual(['own']);
  await write('CREATE');
  expect(metadata.finalizers).toEqual(['own', `kubernetes.io/${prefix}-protection`]);
});
