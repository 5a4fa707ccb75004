// Validates a container's `env` and `envFrom` entries.
import { stringOrEmpty, type JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  reportWithoutIndex,
  type FieldValidator,
  ifAnySet,
  objectValidator,
  ifNonEmpty,
  mustBeNonEmpty,
} from '../../validation/validators.ts';
import { describeConflict } from '../../validation/union-validators.ts';
import { checkName } from '../../../apimachinery/validation/names.ts';
import { getObject, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import {
  configMapKey,
  dnsLabel,
  envVarName,
  subdomain,
} from '../../validation/value-validators.ts';
import { envVarDownwardRefs } from './downward-api.ts';
import { pathWithoutBacksteps } from './paths.ts';
import type { PodScope } from './validation-context.ts';

const keySelector = objectValidator({ name: subdomain, key: mustBeNonEmpty(configMapKey) });

/**
 * A `fileKeyRef` reads a file that an earlier container wrote, so the volume must be an emptyDir.
 */
const emptyDirVolumeName: FieldValidator<PodScope> = (value, ctx) => {
  const volume = ctx.scope.volumes.get(stringOrEmpty(value));
  if (volume === undefined) ctx.notFound('', stringOrEmpty(value));
  else if (!isSet(volume, 'emptyDir'))
    ctx.invalid('', value, 'referenced volume must be of type emptyDir');
};

const valueSources = {
  ...envVarDownwardRefs,
  configMapKeyRef: keySelector,
  secretKeyRef: keySelector,
  fileKeyRef: objectValidator<PodScope>({
    volumeName: [mustBeNonEmpty(dnsLabel), emptyDirVolumeName],
    path: mustBeNonEmpty(pathWithoutBacksteps),
    key: mustBeNonEmpty(envVarName),
  }),
};

const listSetFields = (parent: JsonObject, fields: object): string[] =>
  Object.keys(fields).filter((field) => getObject(parent, field) !== undefined);

const multipleSourcesMessage = 'may not have more than one field specified at a time';

export const envVar = objectValidator<PodScope>(
  { name: mustBeNonEmpty(envVarName), valueFrom: objectValidator(valueSources) },
  ifAnySet(['valueFrom'], (variable, ctx) => {
    const source = getObject(variable, 'valueFrom');
    if (source === undefined) return;
    const set = listSetFields(source, valueSources);
    if (set.length === 0)
      ctx.invalid(
        'valueFrom',
        '',
        ctx.release.isEnabled('EnvFiles')
          ? 'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`'
          : 'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`',
        { origin: 'incomplete' },
      );
    else if (getString(variable, 'value') !== '')
      ctx.invalid('valueFrom', '', 'may not be specified when `value` is not empty', {
        reads: ['value'],
      });
    else if (set.length > 1)
      ctx.invalid('valueFrom', '', multipleSourcesMessage, describeConflict(set));
  }),
);

/** kube-apiserver validates the name as a prefix, so it may end in a dash. */
const objectReference = objectValidator({
  name: mustBeNonEmpty((name, ctx) => {
    if (checkName(stringOrEmpty(name), 'dns-subdomain', true).length > 0) subdomain(name, ctx);
  }),
});
const mapSources = { configMapRef: objectReference, secretRef: objectReference };

export const envFromSource = objectValidator(
  { prefix: ifNonEmpty(envVarName), ...mapSources },
  reportWithoutIndex((source: JsonObject, ctx) => {
    const set = listSetFields(source, mapSources);
    if (set.length === 0)
      ctx.invalid('', '', 'must specify one of: `configMapRef` or `secretRef`', {
        origin: 'incomplete',
      });
    else if (set.length > 1) ctx.invalid('', '', multipleSourcesMessage, describeConflict(set));
  }),
);
