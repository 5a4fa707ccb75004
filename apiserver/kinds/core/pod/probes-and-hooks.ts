// Validates probes and lifecycle hooks.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { isHttpHeaderName } from '../../../apimachinery/validation/names.js';
import { oneField } from '../../validation/union-validators.js';
import { atList, facts, given, list, required } from '../../validation/validators.js';
import { integer, optionalInteger } from '../../validation/field-accessors.js';
import {
  atLeast,
  between,
  format,
  notNegative,
  port,
  portNumber,
  refused,
} from '../../validation/value-validators.js';
import type { PodScope } from './validation-context.js';

const headerName = format(isHttpHeaderName);

const actions = {
  exec: facts({ command: required() }),
  httpGet: facts({
    path: required(),
    port,
    httpHeaders: list(
      facts(
        atList((header: JsonObject, at) => {
          headerName(header['name'], at);
        }),
      ),
    ),
  }),
  tcpSocket: facts({ port }),
};
const oneHandler = {
  none: 'must specify a handler type',
  more: 'may not specify more than 1 handler type',
};

const probe = facts(oneField({ ...actions, grpc: facts({ port: portNumber }) }, oneHandler), {
  initialDelaySeconds: notNegative,
  timeoutSeconds: notNegative,
  periodSeconds: notNegative,
  successThreshold: notNegative,
  failureThreshold: notNegative,
  terminationGracePeriodSeconds: given(atLeast(1, 'must be greater than 0')),
});

const restartingProbe = facts(probe, { successThreshold: between(1, 1, 'must be 1') });
const readinessProbe = facts(probe, {
  terminationGracePeriodSeconds: given(refused('must not be set for readinessProbes')),
});

export const probes = {
  livenessProbe: restartingProbe,
  readinessProbe,
  startupProbe: restartingProbe,
};

const sleep = facts<PodScope>((action, at) => {
  const seconds = integer(action, 'seconds');
  const graceSeconds = optionalInteger(at.scope.spec, 'terminationGracePeriodSeconds');
  if (graceSeconds === undefined || (seconds >= 0 && seconds <= graceSeconds)) return;
  const why = `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`;
  at.invalid('', seconds, why);
});

const hook = facts(oneField({ ...actions, sleep }, oneHandler));
export const lifecycle = facts({ postStart: hook, preStop: hook });
