// What is particular to custom resources beyond their schema: status belongs to /status when there is one.
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Strategy } from '../kinds/resource.js';
import { scaleErrors, scaleStatusErrors } from './scale-paths.js';
import { keepStatus } from '../kinds/validation/status.js';
import type { CustomVersion } from './crd.js';
import { ruleErrors } from './cel-validation/validate-object.js';
import { hasRules } from './cel-validation/compiled-rules.js';

export const customStrategy = ({
  hasStatus,
  scale,
  schema,
}: Pick<CustomVersion, 'hasStatus' | 'scale' | 'schema'>): Strategy => ({
  ...(schema !== undefined && hasRules(schema)
    ? { rules: (object, old, warn) => ruleErrors(object, { schema, old, warn }) }
    : {}),
  ...(hasStatus
    ? {
        prepareForCreate: (object: KubeObject) => {
          Reflect.deleteProperty(object, 'status');
        },
        prepareForUpdate: keepStatus,
      }
    : {}),
  ...(scale === undefined
    ? {}
    : {
        validate: (object) => scaleErrors(object, scale),
        validateStatusUpdate: (object) => scaleStatusErrors(object, scale),
      }),
  // Two writers that both replace the whole object must see each other.
  allowUnconditionalUpdate: false,
});
