/** Limits the memory for texts that contain names. Further texts are dropped. */
const maxDistinctTexts = 1000;

/** Wraps a callback so that it is called only once for each distinct string. */
export function deduplicate(callback: (text: string) => void): (text: string) => void {
  const seen = new Set<string>();
  return (text) => {
    if (seen.has(text) || seen.size >= maxDistinctTexts) return;
    seen.add(text);
    callback(text);
  };
}
