"""Connected components: group the items that are linked, directly or through others."""

from collections.abc import Callable, Sequence


def find_components[T](items: Sequence[T], are_linked: Callable[[T, T], bool]) -> list[list[T]]:
    """Return the components in the order of their first items. ``are_linked`` is symmetric."""
    components = []
    remaining = list(items)
    while remaining:
        component = [remaining.pop(0)]
        for member in component:  # it grows during the loop
            unlinked = []
            for item in remaining:
                if are_linked(member, item):
                    component.append(item)
                else:
                    unlinked.append(item)
            remaining = unlinked
        components.append(component)
    return components
