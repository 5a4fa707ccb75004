// Strategy for IngressClass, which names an Ingress controller and its parameters.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, objectAt, textAt, withNameAndAge } from '../columns/cells.js';
import { reference } from './ingress.js';
import type { Kind } from '../kind.js';
import { dependingOn, noneOf } from '../validation/union-validators.js';
import { defaults } from '../validation/defaults.js';
import { against, againstOld, facts, present, required, struct } from '../validation/validators.js';
import { isSet, text } from '../validation/field-accessors.js';
import { bytesMax, dnsLabel, domainPath, oneOf } from '../validation/value-validators.js';

const parameters = facts(
  reference,
  { scope: present(oneOf('Cluster', 'Namespace')) },
  dependingOn('scope', {
    Namespace: { namespace: present("`parameters.scope` is set to 'Namespace'", dnsLabel) },
    Cluster: noneOf(['namespace'], "`parameters.scope` is set to 'Cluster'"),
  }),
);

const spec = facts({ controller: required(bytesMax(250), domainPath), parameters });

function classParameters(ingressClass: JsonObject): string {
  if (!isSet(ingressClass, 'spec', 'parameters')) return '<none>';
  const reference = objectAt(ingressClass, 'spec', 'parameters');
  const group = textAt(reference, 'apiGroup');
  const kind = textAt(reference, 'kind');
  return `${group === '' ? kind : `${kind}.${group}`}/${textAt(reference, 'name')}`;
}

/** Rejects changes to `spec.controller`. A removed value is reported as '' rather than null. */
const controllerKept = againstOld((ingressClass, at) => {
  const controllerOf = (object: JsonObject): string => text(object, 'spec', 'controller');
  const controller = controllerOf(ingressClass);
  if (controller !== controllerOf(at.scope))
    at.invalid('spec.controller', controller, 'field is immutable');
});

export const ingressClass: Kind = {
  hasGeneration: true,
  columns: withNameAndAge(
    column('Controller', 'Controller that handles the class.', 'spec.controller'),
    column('Parameters', 'Object with further settings.', classParameters),
  ),

  applyDefaults: defaults({
    spec: defaults({ parameters: defaults({ scope: 'Cluster' }) }),
  }),
  validate: against({ spec: struct(spec) }),
  validateUpdate: controllerKept,
};
