// The shared props of the request flow view's components.
import type { TimelineContext } from '../timeline/context.js';
import type { FlowLayout, FlowPosition } from '../../view-model/flow-layout.js';

export interface FlowContext extends TimelineContext {
  readonly flow: FlowLayout;
  /** The position of the narrated request, if there is one. */
  readonly marker: FlowPosition | undefined;
}
