// Validates a container's `env` and `envFrom` entries.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { atList, type Fact, facts, optional, required } from '../../validation/validators.js';
import { asText, child, isSet, text } from '../../validation/field-accessors.js';
import { configMapKey, envVarName, subdomain } from '../../validation/value-validators.js';
import { variableRefs } from './downward-api.js';
import { localPath } from './paths.js';
import type { PodScope } from './validation-context.js';

const keySelector = facts({ name: subdomain, key: required(configMapKey) });

/**
 * A `fileKeyRef` reads a file that an earlier container wrote, so the volume must be an emptyDir.
 */
const emptyVolume: Fact<PodScope> = (value, at) => {
  const volume = at.scope.volumes.get(asText(value));
  if (volume === undefined) at.notFound('', value);
  else if (!isSet(volume, 'emptyDir'))
    at.invalid('', value, 'referenced volume must be of type emptyDir');
};

const valueSources = {
  ...variableRefs,
  configMapKeyRef: keySelector,
  secretKeyRef: keySelector,
  fileKeyRef: facts<PodScope>({
    volumeName: required(emptyVolume),
    path: required(localPath),
    key: required(envVarName),
  }),
};

const countOf = (parent: JsonObject, fields: object): number =>
  Object.keys(fields).filter((field) => child(parent, field) !== undefined).length;

const tooMany = 'may not have more than one field specified at a time';

export const envVar = facts<PodScope>(
  { name: required(envVarName), valueFrom: facts(valueSources) },
  (variable, at) => {
    const source = child(variable, 'valueFrom');
    if (source === undefined) return;
    const count = countOf(source, valueSources);
    if (count === 0)
      at.invalid(
        'valueFrom',
        '',
        'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`',
      );
    else if (text(variable, 'value') !== '')
      at.invalid('valueFrom', '', 'may not be specified when `value` is not empty');
    else if (count > 1) at.invalid('valueFrom', '', tooMany);
  },
);

const named = facts({ name: required(subdomain) });
const mapSources = { configMapRef: named, secretRef: named };

export const envFromSource = facts(
  { prefix: optional(envVarName), ...mapSources },
  atList((source: JsonObject, at) => {
    const count = countOf(source, mapSources);
    if (count === 0) at.invalid('', '', 'must specify one of: `configMapRef` or `secretRef`');
    else if (count > 1) at.invalid('', '', tooMany);
  }),
);
