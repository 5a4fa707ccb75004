// Validates the PodTemplateSpec of a workload.
import {
  above,
  type Fact,
  facts,
  given,
  optional,
  present,
  struct,
} from '../../validation/validators.js';
import { annotations, forbidden, labels, oneOf } from '../../validation/value-validators.js';
import { annotationsMatchFields, podAnnotations } from './annotations.js';
import type { PodIdentity } from './validation-context.js';
import { podSpec } from './spec.js';

const anonymous: PodIdentity = { isPod: false, name: '' };

/** kube-apiserver reports errors in labels and annotations without the `metadata` path segment. */
const templateMeta = facts(
  { metadata: above(1, facts({ labels, annotations })) },
  podAnnotations('annotations'),
);

export const podTemplateSpec = present(
  facts(
    templateMeta,
    (template, at) => {
      at.with(anonymous).check('spec', template['spec'], struct(podSpec));
    },
    annotationsMatchFields,
    {
      spec: {
        ephemeralContainers: optional(
          forbidden('ephemeral containers not allowed in pod template'),
        ),
      },
    },
  ),
);

/** Validates the template of a controller whose Pods run indefinitely. */
export const alwaysRestarts = (kind: string): Fact =>
  struct({
    spec: struct({
      restartPolicy: oneOf('Always'),
      activeDeadlineSeconds: given(forbidden(`activeDeadlineSeconds in ${kind} is not Supported`)),
    }),
  });
