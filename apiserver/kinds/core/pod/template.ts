// Validates the PodTemplateSpec of a workload.
import {
  reportLevelsUp,
  type FieldValidator,
  objectValidator,
  ifSet,
  ifNonEmpty,
  mustBeSet,
  evenIfUnset,
} from '../../validation/validators.ts';
import { annotations, forbidden, labels, oneOf } from '../../validation/value-validators.ts';
import { annotationsMatchFields, podAnnotations } from './annotations.ts';
import type { PodIdentity } from './validation-context.ts';
import { podSpec } from './spec.ts';

const templateIdentity: PodIdentity = { isPod: false, name: '' };

/** kube-apiserver reports errors in labels and annotations without the `metadata` path segment. */
export const podTemplateMeta = objectValidator(
  { metadata: reportLevelsUp(1, objectValidator({ labels, annotations })) },
  podAnnotations('annotations'),
);

export const podTemplateSpec = mustBeSet(
  objectValidator(
    podTemplateMeta,
    (template, ctx) => {
      ctx.withScope(templateIdentity).check('spec', template['spec'], evenIfUnset(podSpec));
    },
    annotationsMatchFields,
    {
      spec: {
        ephemeralContainers: ifNonEmpty(
          forbidden('ephemeral containers not allowed in pod template'),
        ),
      },
    },
  ),
);

/** Validates the template of a controller whose Pods run indefinitely. */
export const longRunningTemplate = (kind: string): FieldValidator =>
  evenIfUnset({
    spec: evenIfUnset({
      restartPolicy: oneOf('Always'),
      activeDeadlineSeconds: ifSet(forbidden(`activeDeadlineSeconds in ${kind} is not Supported`)),
    }),
  });
