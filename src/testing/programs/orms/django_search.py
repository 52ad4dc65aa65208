"""The full-text, trigram and JSON lookups of django.contrib.postgres, without and with their indexes."""
from django.contrib.postgres import search
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import BrinIndex, GinIndex, GistIndex, OpClass
from django.contrib.postgres.operations import CreateExtension
from django.contrib.postgres.search import SearchHeadline, SearchQuery, SearchRank, SearchVector
from django.db import connection, models
from django.db.models import F, Q
from django.db.models.functions import SHA1, Upper

from steps import equal, step


class Recipe(models.Model):
    title = models.CharField(max_length=100)
    body = models.TextField()
    tags = ArrayField(models.CharField(max_length=20))
    facts = models.JSONField()
    language = models.CharField(max_length=20, default="english")
    words = search.SearchVectorField(null=True)

    class Meta:
        app_label = "cookbook"


RECIPES = [
    ("Tomato soup", "Roast the tomatoes, then simmer them with onions.", ["soup", "vegan"], {"serves": 4, "pots": ["pan"]}),
    ("Onion tart", "Bake sliced onions and one tomato on pastry.", ["baked"], {"serves": 6, "oven": {"heat": 200}}),
    ("Crème caramel", "Baking the custard slowly keeps it smooth.", ["baked", "sweet"], {"oven": {"heat": 150}}),
]
INDEXES = [
    GinIndex(fields=["words"], name="by_words", fastupdate=False),
    GinIndex(SearchVector("title", "body", config="english"), name="by_text"),
    GinIndex(fields=["title"], opclasses=["gin_trgm_ops"], name="by_title"),
    GinIndex(OpClass(Upper("body"), name="gin_trgm_ops"), name="by_upper_body"),
    GistIndex(fields=["body"], opclasses=["gist_trgm_ops"], name="by_body"),
    GinIndex(fields=["language", "tags"], name="by_tags"),
    GinIndex(fields=["facts"], name="by_facts"),
    BrinIndex(fields=["id"], name="by_id"),
]
LOOKUPS = [
    (Q(body__search="baked"), [2, 3]),
    (Q(text=SearchQuery("soups", config="english")), [1]),
    (Q(words=SearchQuery("onion") & ~SearchQuery("tart") | SearchQuery("custard")), [1, 3]),
    (Q(words=SearchQuery("slice onion", search_type="phrase")), [2]),
    (Q(words=SearchQuery("tom:*A", search_type="raw")), [1]),
    (Q(words=SearchQuery("bake -pastry or roasted", search_type="websearch")), [1, 3]),
    (Q(words=SearchQuery("simmering", config=F("language"))), [1]),
    (Q(title__trigram_similar="tomatoe sup"), [1]),
    (Q(body__trigram_word_similar="custar"), [3]),
    (Q(body__trigram_strict_word_similar="onion"), [1, 2]),
    (Q(body__icontains="PASTR"), [2]),
    (Q(title__unaccent__istartswith="creme"), [3]),
    (Q(tags__overlap=["vegan", "sweet"], language="english"), [1, 3]),
    (Q(tags__contains=["baked"]), [2, 3]),
    (Q(facts__contains={"oven": {"heat": 200}}), [2]),
    (Q(facts__contained_by={"oven": {"heat": 150}, "serves": 2}), [3]),
    (Q(facts__has_key="serves"), [1, 2]),
    (Q(facts__has_keys=["serves", "oven"]), [2]),
    (Q(facts__has_any_keys=["pots", "knives"]), [1]),
    (Q(facts__oven__heat__lt=180) | Q(facts__pots__0="pan"), [1, 3]),
]


def check_lookups():
    recipes = Recipe.objects.annotate(text=SearchVector("title", "body", config="english")).order_by("id")
    for condition, ids in LOOKUPS:
        equal((condition, [recipe.id for recipe in recipes.filter(condition)]), (condition, ids))


def of_soup(*expressions):
    return Recipe.objects.values_list(*expressions).get(id=1)


def run_search_steps():
    with step("search lookups"):
        with connection.schema_editor() as editor:
            for name in ["pg_trgm", "unaccent", "btree_gin", "pgcrypto", "citext"]:
                CreateExtension(name).database_forwards("cookbook", editor, None, None)
            editor.create_model(Recipe)
        Recipe.objects.bulk_create(Recipe(None, *fields) for fields in RECIPES)
        Recipe.objects.update(words=SearchVector("title", weight="A") + SearchVector("body", weight="B"))
        check_lookups()

    with step("search lookups with indexes"):
        with connection.schema_editor() as editor:
            for index in INDEXES:
                editor.add_index(Recipe, index)
        check_lookups()
        with connection.cursor() as cursor:
            found = connection.introspection.get_constraints(cursor, "cookbook_recipe")
        equal([found[index.name]["type"] for index in INDEXES], [index.suffix for index in INDEXES])

    with step("ranks, headlines and similarities"):
        query = SearchQuery("tomato onion")
        dense = SearchRank(F("words"), query, weights=[0.1, 0.3, 0.5, 0.9], normalization=2, cover_density=True)
        equal(of_soup(SearchRank(F("words"), query), dense), (0.57345456, 0.016666668))
        headline = SearchHeadline("body", query, start_sel="[", stop_sel="]")
        equal(of_soup(headline), ("Roast the [tomatoes], then simmer them with [onions].",))
        word = search.TrigramWordDistance("simer", "body")
        equal(of_soup(search.TrigramSimilarity("title", "potato soup"), word), (0.4117647, 0.375))
        equal(of_soup(SHA1("title")), ("31ce5d1246a60731b232743b56bb8fb18e64f6d0",))
