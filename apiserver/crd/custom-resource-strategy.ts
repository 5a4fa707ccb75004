// The REST strategy for custom resources: CEL rules, scale validation, and the status subresource,
// which makes status writable only through /status.
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { Strategy } from '../kinds/resource.ts';
import { scaleErrors, scaleStatusErrors } from './scale-paths.ts';
import { keepStatus } from '../kinds/validation/status.ts';
import type { CrdVersion } from './crd.ts';
import { validateCelRules } from './cel-validation/validate-object.ts';
import { hasRules } from './cel-validation/compiled-rules.ts';

export const customResourceStrategy = ({ hasStatus, scale, schema }: CrdVersion): Strategy => ({
  ...(schema !== undefined && hasRules(schema)
    ? {
        validateCel: (object, old, warn, release) =>
          validateCelRules(object, { schema, old, warn, release }),
      }
    : {}),
  ...(hasStatus && {
    prepareForCreate: (object: KubeObject) => {
      Reflect.deleteProperty(object, 'status');
    },
    prepareForUpdate: keepStatus,
  }),
  ...(scale && {
    validate: (object) => scaleErrors(object, scale),
    validateStatusUpdate: (object) => scaleStatusErrors(object, scale),
  }),
  // Updates require a resourceVersion, so that concurrent writers cannot overwrite each other.
  allowUnconditionalUpdate: false,
});
