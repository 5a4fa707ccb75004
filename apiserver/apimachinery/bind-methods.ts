// Methods that stay with their object when they are taken off it: `const { client, stop } = cluster`.

export function bound<T extends object>(object: T): T {
  const prototype = Object.getPrototypeOf(object) as object; // as: it is an instance of a class
  for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    const value: unknown = member.value;
    if (typeof value === 'function' && name !== 'constructor')
      Object.defineProperty(object, name, { ...member, value: value.bind(object) as unknown });
  }
  return object;
}
