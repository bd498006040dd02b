"""What a table should hold, and seeded reads that are compared with it."""

import dataclasses

from tests.lib.harness import check


@dataclasses.dataclass
class Model:
    name: str
    rows: dict = dataclasses.field(default_factory=dict)  # {"key", "value"} by the stored key
    absent: list = dataclasses.field(default_factory=list)  # (stored key, key)
    sizes: tuple = (22,)  # of the key's fields

    def first_fields(self, random):
        """Of some key: as stored, and as an argument in one of its forms."""
        stored, key = random.choice(self.absent + [(stored, row["key"]) for stored, row in self.rows.items()])
        count = random.randint(1, len(key))
        named = dict(list(key.items())[:count])
        forms = [dict(reversed(named.items())), list(named.values()), *(named.values() if count == 1 else [])]
        return stored[:sum(self.sizes[:count])], random.choice(forms)

    def select(self, prefix=b"", low=b"", high=b"", descending=False):
        return [self.rows[key] for key in sorted(self.rows, reverse=descending)
                if key.startswith(prefix) and key >= low and key[:len(high)] <= high]


def compare(driver, client, model, random, rounds, **state):
    """`state` has the options that choose the state."""
    table = client.table(model.name)
    driver.expect(table.count(**state), len(model.rows), f"the count of {model.name}")
    driver.expect(table.scan(page_size=1000, **state), model.select(), f"all of {model.name}")
    for _ in range(rounds):
        row, (_, absent) = random.choice(list(model.rows.values())), random.choice(model.absent)
        driver.expect(table.get(row["key"], **state), row, "a row")
        driver.expect(table.get(list(absent.values()), **state), None, f"the missing row {absent}")

        kinds = random.choice([["prefix"], ["low"], ["high"], ["low", "high"], ["prefix", "low", "high"], []])
        filters, descending = {kind: model.first_fields(random) for kind in kinds}, random.random() < 0.5
        wanted = model.select(**{kind: stored for kind, (stored, _) in filters.items()}, descending=descending)
        options = {kind: given for kind, (_, given) in filters.items()} | {"descending": descending} | state
        limit, found, cursor = random.choice([1, 2, 7, 30]), [], None
        for _ in range(3):
            page = table.page(limit=limit, cursor=cursor, **options)
            check(len(page["rows"]) <= limit and page["finality"] == ("final" if state.get("final") else "optimistic"),
                  f"{options}: {page}")
            found, cursor = found + page["rows"], page["cursor"]
            if cursor is None:
                break
        check(found or not wanted, f"no rows for {options}")
        driver.expect(found, wanted if cursor is None else wanted[:len(found)], f"pages of {options}")
    driver.expect(table.scan(page_size=len(wanted) // 3 + 1, **options), wanted, f"a scan of {options}")
