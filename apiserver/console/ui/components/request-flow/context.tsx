// The shared props of the request flow view's components.
import type { Drawn } from '../timeline/context.js';
import type { OnLine } from '../../view-model/flow-position.js';
import type { LineLayout } from '../../view-model/flow-layout.js';

export interface OnRail extends Drawn {
  readonly line: LineLayout;
  readonly at: OnLine | undefined;
}
