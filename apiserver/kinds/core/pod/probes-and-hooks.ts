// Validates probes and lifecycle hooks.
import { validateHttpHeaderName } from '../../../apimachinery/validation/names.ts';
import { exactlyOneOf } from '../../validation/union-validators.ts';
import {
  reportLevelsUp,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  ifNonEmpty,
} from '../../validation/validators.ts';
import { getInt, getOptionalInt } from '../../../apimachinery/field-accessors.ts';
import {
  atLeast,
  between,
  stringFormat,
  notNegative,
  portNumber,
  portNumberOrName,
  alwaysInvalid,
  oneOf,
} from '../../validation/value-validators.ts';
import type { PodScope } from './validation-context.ts';

const headerName = stringFormat(validateHttpHeaderName);

/** The actions that both probes and hooks support. */
const actions = {
  exec: objectValidator({ command: mustBeNonEmpty() }),
  httpGet: objectValidator({
    port: portNumberOrName,
    scheme: ifNonEmpty(oneOf('HTTP', 'HTTPS')),
    httpHeaders: eachItem({ name: reportLevelsUp(2, headerName) }),
  }),
  tcpSocket: objectValidator({ port: portNumberOrName }),
};
const handlerMessages = {
  none: 'must specify a handler type',
  more: 'may not specify more than 1 handler type',
};

const probe = objectValidator(
  exactlyOneOf({ ...actions, grpc: objectValidator({ port: portNumber }) }, handlerMessages),
  {
    initialDelaySeconds: notNegative,
    timeoutSeconds: notNegative,
    periodSeconds: notNegative,
    successThreshold: notNegative,
    failureThreshold: notNegative,
    terminationGracePeriodSeconds: ifSet(atLeast(1, 'must be greater than 0')),
  },
);

const livenessOrStartupProbe = objectValidator(probe, {
  successThreshold: between(1, 1, 'must be 1'),
});
const readinessProbe = objectValidator(probe, {
  terminationGracePeriodSeconds: ifSet(alwaysInvalid('must not be set for readinessProbes')),
});

export const probes = {
  livenessProbe: livenessOrStartupProbe,
  readinessProbe,
  startupProbe: livenessOrStartupProbe,
};

const sleep = objectValidator<PodScope>((action, ctx) => {
  const seconds = getInt(action, 'seconds');
  const graceSeconds = getOptionalInt(ctx.scope.spec, 'terminationGracePeriodSeconds');
  if (graceSeconds === undefined || (seconds >= 0 && seconds <= graceSeconds)) return;
  const detail = `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`;
  ctx.invalid('', seconds, detail);
});

const hook = objectValidator(exactlyOneOf({ ...actions, sleep }, handlerMessages));
export const lifecycle = objectValidator({ postStart: hook, preStop: hook });
