"""The parts of the chat services' message schemas that Copyhold uses. The models refuse any other field.

The facts come from `google.chat.v1.Message` with `google.apps.card.v1.Card`, the schema of Adaptive Cards 1.2, Microsoft's
documentation of mentions in Teams, and Slack's Block Kit. Before you use another field, check it there.
"""

from typing import Annotated, Literal

from pydantic import BaseModel, ConfigDict, Field
from pydantic.alias_generators import to_camel

Filled = Annotated[str, Field(min_length=1)]


class _Closed(BaseModel):
    model_config = ConfigDict(extra="forbid", strict=True, alias_generator=to_camel)


class _Paragraph(_Closed):
    text: Filled


class _Widget(_Closed):
    text_paragraph: _Paragraph


class _OpenLink(_Closed):
    url: Filled


class _OnClick(_Closed):
    open_link: _OpenLink


class _Button(_Closed):
    text: Filled
    on_click: _OnClick


class _ButtonList(_Closed):
    buttons: list[_Button]


class _ButtonWidget(_Closed):
    button_list: _ButtonList


class _Section(_Closed):
    widgets: Annotated[list[_Widget | _ButtonWidget], Field(min_length=1, max_length=100)]


class _Card(_Closed):
    sections: list[_Section]


class _CardWithId(_Closed):
    card_id: str
    card: _Card


class GoogleChatMessage(_Closed):
    """The body for a webhook of a space."""

    text: str = ""
    fallback_text: str = ""
    cards_v2: list[_CardWithId]


class _TextRun(_Closed):
    type: Literal["TextRun"]
    text: Filled
    weight: Literal["default", "lighter", "bolder"] = "default"
    font_type: Literal["default", "monospace"] = "default"


class _RichTextBlock(_Closed):
    type: Literal["RichTextBlock"]
    inlines: list[_TextRun]
    spacing: Literal["default", "none", "small", "medium", "large"] = "default"


class _TextBlock(_Closed):
    type: Literal["TextBlock"]
    text: Filled
    wrap: bool = False


class _OpenUrl(_Closed):
    type: Literal["Action.OpenUrl"]
    title: Filled
    url: Filled


class _ActionSet(_Closed):
    type: Literal["ActionSet"]
    actions: list[_OpenUrl]


class _Mentioned(_Closed):
    id: Filled
    name: Filled
    type: Literal["tag"] | None = None


class _Mention(_Closed):
    type: Literal["mention"]
    text: Annotated[str, Field(pattern="^<at>.+</at>$")]
    mentioned: _Mentioned


class _Teams(_Closed):
    width: Literal["Full"]
    entities: list[_Mention]


class _AdaptiveCard(_Closed):
    type: Literal["AdaptiveCard"]
    schema_url: Annotated[str, Field(alias="$schema")]
    version: Literal["1.2"]
    fallback_text: str = ""
    body: list[_RichTextBlock | _TextBlock | _ActionSet]
    msteams: _Teams  # an extension of Teams, which the schema of Adaptive Cards does not have


class _Attachment(_Closed):
    content_type: Literal["application/vnd.microsoft.card.adaptive"]
    content: _AdaptiveCard


class TeamsMessage(_Closed):
    """The body for a webhook of a workflow."""

    type: Literal["message"]
    attachments: list[_Attachment]


class _Markdown(_Closed):
    type: Literal["mrkdwn"]
    text: Annotated[str, Field(min_length=1, max_length=3000)]
    verbatim: Literal[True]


class _Block(_Closed):
    type: Literal["section"]
    text: _Markdown


class SlackMessage(_Closed):
    """The body for an incoming webhook."""

    model_config = ConfigDict(alias_generator=None)

    text: Annotated[str, Field(max_length=40_000)]
    blocks: Annotated[list[_Block], Field(max_length=50)]
    parse: Literal["none"]
    unfurl_links: Literal[False]
    unfurl_media: Literal[False]
