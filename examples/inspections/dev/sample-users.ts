/** In development, the sign-in page offers these. Real codes must be random: see the README. */
export const sampleUsers = [
  { _id: 'north-1', name: 'North crew 1', company: 'north', code: 'sample-north-1' },
  { _id: 'north-2', name: 'North crew 2', company: 'north', code: 'sample-north-2' },
  { _id: 'south-1', name: 'South crew 1', company: 'south', code: 'sample-south-1' },
] as const;
