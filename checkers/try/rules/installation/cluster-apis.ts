// The rules for objects that need an API which the user's cluster may lack.
import type { Rule } from '../rule.ts';

/** prerequisites/ reports it. */
export const unknownKindRule: Rule<{
  readonly hasStandIn?: boolean;
  readonly isOptionalApi?: boolean;
}> = {
  name: 'unknown-kind',
  severity: 'error',
  summary: 'An object has a kind without a CRD. Unless a command fails on it, it is a note.',
  example: 'A Certificate has no CRD.',
  fix: 'Pass the CRD with `-f`. With `--ignore`, one is made up, and a command runs again.',
  assumptions: [
    {
      name: 'crd-is-installed',
      summary: 'Your cluster has the CRD, and it accepts the objects.',
      explain: ({ hasStandIn }) => hasStandIn && 'your cluster has it, and accepts them',
    },
    {
      name: 'api-is-enabled',
      summary: 'Your cluster has switched on an alpha or beta API that frontdesk lacks.',
      explain: ({ isOptionalApi }) =>
        isOptionalApi && 'your cluster serves it, and accepts the object',
    },
  ],
};

/** versions/ reports it. A dropped field is harmless if its value asks for the default behavior. */
export const kubernetesVersionRule: Rule<{ readonly isHarmless: boolean }> = {
  name: 'kubernetes-version',
  severity: 'error',
  summary: 'The chosen Kubernetes release rejects an object or drops a field.',
  example: 'Release 1.31 rejects a DeviceClass. A field that it drops is a warning.',
  fix: 'Remove the field, or require a newer release.',
  assumptions: [
    {
      name: 'same-without-field',
      summary:
        'A field that an older release drops, such as `hostUsers: true`, only asks for the default behavior.',
      explain: ({ isHarmless }) =>
        isHarmless && 'nothing changes, because the value asks for the default behavior',
    },
  ],
};
