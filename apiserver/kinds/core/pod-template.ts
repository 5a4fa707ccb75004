// Strategy for PodTemplate. No built-in controller creates Pods from it.
import { column, labelsCell, nameColumn, podTemplateColumns } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { templateDefaults } from './pod/defaults.ts';
import { podTemplateSpec } from './pod/template.ts';
import { defaults } from '../validation/defaults.ts';
import { createValidator } from '../validation/validators.ts';
import { podTemplateWarnings } from './pod/warnings.ts';

export const podTemplate: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: [
    nameColumn,
    ...podTemplateColumns(['template']).map((item) => ({ ...item, priority: 0 })),
    column('Pod Labels', 'Labels of the template.', labelsCell('template.metadata.labels')),
  ],

  applyDefaults: defaults({ template: templateDefaults }),
  validate: createValidator({ template: podTemplateSpec }),
  warnings: podTemplateWarnings('template'),
  checksNameOn: ['create'],
};
