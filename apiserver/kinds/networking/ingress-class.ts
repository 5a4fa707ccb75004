// Strategy for IngressClass, which names an Ingress controller and its parameters.
import { qualifiedName } from '../../apimachinery/api-error.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { ageColumn, classNameColumn, column, objectAt, scalarAt } from '../columns/cells.ts';
import { defaultIngressClassAnnotation } from '../default-class.ts';
import { typedObjectReference } from './ingress.ts';
import type { Kind } from '../kind.ts';
import { dependingOn, noneOf } from '../validation/union-validators.ts';
import { defaults } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
  mustBeSet,
  mustBeNonEmpty,
  evenIfUnset,
} from '../validation/validators.ts';
import { isSet, getString } from '../../apimachinery/field-accessors.ts';
import { maxBytes, dnsLabel, domainPath, oneOf } from '../validation/value-validators.ts';

const parameters = objectValidator(
  typedObjectReference,
  { scope: mustBeSet(oneOf('Cluster', 'Namespace')) },
  dependingOn('scope', {
    Namespace: { namespace: mustBeSet("`parameters.scope` is set to 'Namespace'", dnsLabel) },
    Cluster: noneOf(['namespace'], "`parameters.scope` is set to 'Cluster'"),
  }),
);

const spec = objectValidator({ controller: mustBeNonEmpty(maxBytes(250), domainPath), parameters });

function formatParameters(ingressClass: JsonObject): string {
  if (!isSet(ingressClass, 'spec', 'parameters')) return '<none>';
  const reference = objectAt(ingressClass, 'spec', 'parameters');
  const kind = { group: scalarAt(reference, 'apiGroup'), plural: scalarAt(reference, 'kind') };
  return `${qualifiedName(kind)}/${scalarAt(reference, 'name')}`;
}

/** Rejects changes to `spec.controller`. A removed value is reported as '' rather than null. */
const validateControllerUnchanged = createUpdateValidator((ingressClass, ctx) => {
  const getController = (object: JsonObject): string => getString(object, 'spec', 'controller');
  const controller = getController(ingressClass);
  if (controller !== getController(ctx.old))
    ctx.invalid('spec.controller', controller, 'field is immutable');
});

export const ingressClass: Kind = {
  hasGeneration: true,
  columns: [
    classNameColumn(defaultIngressClassAnnotation),
    column('Controller', 'Controller that handles the class.', 'spec.controller'),
    column('Parameters', 'Object with further settings.', formatParameters),
    ageColumn,
  ],

  applyDefaults: defaults({
    spec: defaults({ parameters: defaults({ scope: 'Cluster' }) }),
  }),
  validate: createValidator({ spec: evenIfUnset(spec) }),
  validateUpdate: validateControllerUnchanged,
};
