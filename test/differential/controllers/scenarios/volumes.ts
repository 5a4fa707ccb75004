import { pod } from '../../../support/servers/reconcile.ts';
import { claim, volume } from '../../../support/objects/workloads.ts';
import { create, together, waitFor } from '../steps.ts';

const storageClassName = 'static';
const request = (storage) => ({ storageClassName, resources: { requests: { storage } } });

/** A volume that is not yet available would be skipped, so this waits for each. */
const createVolumes =
  (...volumes) =>
  async (context) => {
    for (const object of volumes) {
      await context.client.create(object);
      const isAvailable = ({ status }) => status.phase === 'Available';
      await waitFor(`PersistentVolume/${object.metadata.name}`, isAvailable)(context);
    }
  };

export const scenarios = [
  {
    name: 'PersistentVolumeClaim: static volumes',
    steps: [
      together(
        createVolumes(
          volume('small', '2Gi', { storageClassName }),
          // The real controller may see the claim before it has cached the last volume's status.
          volume('large', '10Gi', { storageClassName }),
        ),
        create(claim('best-fit', request('1Gi'))),
      ),
      create(claim('too-large', { ...request('20Gi'), volumeName: 'large' })),
      create(claim('taken', { ...request('1Gi'), volumeName: 'small' })),
      create(claim('unknown-class', request('50Gi')), claim('no-class', { storageClassName: '' })),
    ],
  },
  { name: 'PersistentVolumeClaim: the default class', steps: [create(claim('data'))] },
  {
    name: 'PersistentVolumeClaim: an ephemeral volume',
    steps: [
      create(
        pod('web', {
          volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claim('').spec } } }],
        }),
      ),
    ],
  },
];
