// namespaces/finalize is the only way to change spec.finalizers. Removing the last one from a
// terminating namespace deletes the namespace.
import { validateNamespaceFinalizers } from '../../kinds/core/namespace.js';
import type { UpdateRules } from '../update-pipeline.js';
import { resetAllExcept } from './status.js';

export const finalizeRules: UpdateRules = {
  isolate: (next, old) => {
    resetAllExcept(next, old, ['spec']);
  },
  validate: (_write, next) => validateNamespaceFinalizers(next),
  isMain: false,
  ownership: 'record',
};
