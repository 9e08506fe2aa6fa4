/** What the tests of docs/guide/bookings.md share. */
export const page = 'docs/guide/bookings.md';

/** The fields of a mutation that adds what the page leaves to the console. */
export const roomsAndStaff = `
  upsertRooms(documents: [{ _id: "blue", name: "Blue", price: "10.10" }, { _id: "red", name: "Red", price: "7.25" }]) {
    __typename
  }
  upsertStaff(documents: [{ _id: "ann", userId: "ann", role: "member" }, { _id: "bob", userId: "bob", role: "member" }]) {
    __typename
  }`;
