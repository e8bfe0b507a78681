"""Types that all rules share: users, statuses, schemas, selectors and field sets."""
