# Who may do what. `npm test` compares the rules of server/data.ts with this table.
# Olga and Otto own Acme, and Max is a member. Eve owns another workspace.
documents:
  users:
    olga: { name: Olga, email: olga@example.com }
    otto: { name: Otto, email: otto@example.com }
    max: { name: Max, email: max@example.com }
    eve: { name: Eve, email: eve@example.com }
  accounts:
    max: { salt: a, hash: b }
  workspaces:
    acme: { name: Acme, founder: olga }
    other: { name: Other, founder: eve }
    fresh: { name: Fresh, founder: max }
  memberships:
    olga: { workspace: acme, user: olga, role: OWNER }
    otto: { workspace: acme, user: otto, role: OWNER }
    max: { workspace: acme, user: max, role: MEMBER }
    eve: { workspace: other, user: eve, role: OWNER }
  invitations:
    open: { inviter: otto, note: Ivy, role: MEMBER, until: 2999-01-01T00:00:00Z }
  issues:
    leak: { workspace: acme, title: Leak, status: TODO, rank: a0, author: olga }
  textUpdates:
    typed: { text: leak, update: AAA= }
  comments:
    hint: { issue: leak, text: Under the sink., author: olga }
  uploads:
    photo: { issue: leak, author: olga }

tests:
  - as: nobody
    may not:
      - read users/max
      - read issues/leak
      - create workspaces/new: { name: New }

  - as: eve
    may:
      - create workspaces/new: { name: New }
    may not:
      - read users/max
      - read workspaces/acme
      - read memberships/max
      - read invitations/open
      - read issues/leak
      - read textUpdates/typed
      - read comments/hint
      - read uploads/photo
      - create memberships/new: { workspace: acme, role: MEMBER }
      - create memberships/new: { workspace: acme, role: OWNER }
      - create memberships/new: { workspace: fresh, role: OWNER }
      - update memberships/eve: { set: { workspace: acme } }
      - create invitations/new: { inviter: olga, note: Eve, role: OWNER, until: 2999-01-01T00:00:00Z }
      - remove invitations/open
      - create issues/new: { workspace: acme, title: Spam, status: TODO, rank: a1 }
      - create textUpdates/new: { text: leak, update: AAA= }
      - remove textUpdates/typed
      - create comments/new: { issue: leak, text: Spam }
      - create uploads/new: { issue: leak }

  - as: max
    may:
      - read users/max: [name, email]
      - read users/olga: [name]
      - create memberships/new: { workspace: fresh, role: OWNER }
      - remove memberships/max
      - create issues/new: { workspace: acme, title: Draught, status: TODO, rank: a1 }
      - update issues/leak: { set: { status: DONE, assignee: max } }
      - read textUpdates/typed
      - create textUpdates/new: { text: leak, update: AAA= }
      - remove textUpdates/typed
      - create comments/new: { issue: leak, text: Fixed. }
    may not:
      - read accounts/max
      - read users/olga: [email]
      - update users/max: { set: { email: olga@example.org } }
      - read invitations/open
      - create invitations/new: { inviter: max, note: Max, role: OWNER, until: 2999-01-01T00:00:00Z }
      - update memberships/max: { set: { role: OWNER } }
      - remove memberships/olga
      - remove issues/leak
      - update issues/leak: { set: { description: Other words. } }
      - create issues/new: { workspace: acme, title: Draught, status: TODO, rank: a1, descriptionState: AAA= }
      - update textUpdates/typed: { set: { update: AQA= } }
      - update comments/hint: { set: { text: Nowhere. } }
      - remove comments/hint
      - remove uploads/photo

  - as: olga
    may:
      - create invitations/new: { inviter: olga, note: Ivy, role: OWNER, until: 2999-01-01T00:00:00Z }
      - remove invitations/open
      - update memberships/max: { set: { role: OWNER } }
      - remove memberships/otto
      - remove issues/leak
    may not:
      - read users/max: [email]
      - create invitations/new: { inviter: otto, note: Ivy, role: OWNER, until: 2999-01-01T00:00:00Z }
      - update memberships/olga: { set: { role: MEMBER } }
      - remove memberships/olga
