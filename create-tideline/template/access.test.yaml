# Who may do what. `npm test` compares the rules of collections.ts with this table.
documents:
  notes:
    milk: { text: Buy milk, author: ann }

tests:
  - as: nobody
    through: addNote
    may:
      - read notes/milk
    may not:
      - create notes/tea: { text: Make tea }

  - as: ann
    may:
      - update notes/milk: { set: { isDone: true } }
      - remove notes/milk
    may not:
      - create notes/tea: { text: Make tea }

  - as: ann
    through: addNote
    may:
      - create notes/tea: { text: Make tea }

  - as: bob
    may:
      - update notes/milk: { increment: { likes: 1 } }
    may not:
      - update notes/milk: { set: { isDone: true } }
      - remove notes/milk
