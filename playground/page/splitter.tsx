// A border between two panes, which the pointer or the arrow keys move.
import type { Signal } from '@preact/signals';

interface SplitterProps {
  readonly label: string;
  readonly orientation: 'horizontal' | 'vertical';
  /** The share of the parent that lies before the border. */
  readonly percent: Signal<number>;
}

const minPercent = 15;
const maxPercent = 85;
const stepByKey: Readonly<Record<string, number>> = {
  ArrowLeft: -3,
  ArrowUp: -3,
  ArrowRight: 3,
  ArrowDown: 3,
};

export function Splitter({ label, orientation, percent }: SplitterProps) {
  const moveTo = (value: number): void => {
    percent.value = Math.min(maxPercent, Math.max(minPercent, value));
  };
  return (
    <div
      role="separator"
      tabIndex={0}
      aria-label={label}
      aria-orientation={orientation}
      aria-valuenow={Math.round(percent.value)}
      onKeyDown={(event) => {
        event.stopPropagation();
        moveTo(percent.value + (stepByKey[event.key] ?? 0));
      }}
      onPointerDown={(event) => {
        event.preventDefault();
        event.currentTarget.setPointerCapture(event.pointerId);
      }}
      onPointerMove={({ currentTarget, pointerId, clientX, clientY }) => {
        const box = currentTarget.parentElement?.getBoundingClientRect();
        if (box === undefined || !currentTarget.hasPointerCapture(pointerId)) return;
        const share =
          orientation === 'vertical'
            ? (clientX - box.left) / box.width
            : (clientY - box.top) / box.height;
        moveTo(100 * share);
      }}
    />
  );
}
