// namespaces/finalize is the only way to change spec.finalizers. Removing the last one from a
// terminating namespace deletes the namespace.
import { finalizerErrors } from '../../kinds/core/namespace.js';
import type { UpdateRules } from '../update-pipeline.js';
import { keepAllBut } from './status.js';

export const finalizeRules: UpdateRules = {
  isolate: (next, old) => {
    keepAllBut(next, old, ['spec']);
  },
  validate: (_write, next) => finalizerErrors(next),
  isMain: false,
  ownership: 'record',
};
