export const changes = (count: number) => `${count} ${count === 1 ? 'change' : 'changes'}`;
