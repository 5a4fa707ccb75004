// The arrowheads that style sheets refer to, one for each color of line.
export const Arrowheads = () => (
  <defs>
    {['active', 'success', 'warning', 'ink', 'quiet'].map((color) => (
      <marker
        key={color}
        id={`arrow-${color}`}
        viewBox="0 0 10 10"
        refX={9}
        refY={5}
        markerWidth={10}
        markerHeight={10}
        markerUnits="userSpaceOnUse"
        orient="auto"
      >
        <path d="M0 0L10 5L0 10z" style={{ fill: `var(--${color})` }} />
      </marker>
    ))}
  </defs>
);
